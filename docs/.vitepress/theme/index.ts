import { type Theme, useData } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { defineComponent, h, onMounted, ref, useId, watch } from "vue";
import "./style.css";

/** Draws a Mermaid diagram in the page's color scheme. */
const Diagram = defineComponent({
  props: { source: { type: String, required: true } },
  setup(props) {
    const { isDark } = useData();
    const id = useId();
    const svg = ref("");
    async function draw(): Promise<void> {
      const { default: mermaid } = await import("mermaid");
      const theme = isDark.value ? "dark" : "default";
      // Narrow boxes keep the text legible on a phone.
      mermaid.initialize({ startOnLoad: false, theme, sequence: { width: 90, actorMargin: 20, diagramMarginX: 10, mirrorActors: false } });
      svg.value = (await mermaid.render(`${id}-${theme}`, props.source)).svg;
    }
    onMounted(() => watch(isDark, draw, { immediate: true }));
    return () => h("div", { class: "diagram", innerHTML: svg.value });
  },
});

/** Shows an animation or its still, because a browser can't pause an image. It starts by itself unless the reader wants less motion. */
const Recording = defineComponent({
  props: { href: { type: String, required: true } },
  setup(props, { slots }) {
    const playing = ref(false);
    onMounted(() => {
      playing.value = !matchMedia("(prefers-reduced-motion: reduce)").matches;
    });
    const toggle = () => {
      playing.value = !playing.value;
    };
    return () =>
      h("span", { class: "recording" }, [
        h("a", { class: "playground", href: props.href, target: "_self" }, playing.value ? slots.moving?.() : slots.still?.()),
        h("button", { type: "button", onClick: toggle }, playing.value ? "Stop the recording" : "Play the recording"),
      ]);
  },
});

export default {
  extends: DefaultTheme,
  enhanceApp({ app }) {
    app.component("Diagram", Diagram);
    app.component("Recording", Recording);
  },
} satisfies Theme;
