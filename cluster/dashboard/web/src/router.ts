// Every view has a URL: a path of encoded segments, and parameters for filters.
import { computed, signal } from "@preact/signals";
import { options } from "preact";
import { prefix, query } from "./api";

// Views write their links from the root, as in href="/ring". Below a prefix, all of them get it here.
if (prefix) {
  const next = options.vnode;
  options.vnode = (vnode) => {
    const props = vnode.props as { href?: unknown };
    if (vnode.type === "a" && typeof props.href === "string" && props.href.startsWith("/")) props.href = location.origin + prefix + props.href;
    next?.(vnode);
  };
}

const url = signal(new URL(location.href));
const decode = (text: string) => {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
};

export const segments = computed(() => url.value.pathname.slice(prefix.length).split("/").slice(1).map(decode));
export const parameters = computed(() => Object.fromEntries(url.value.searchParams) as Record<string, string | undefined>);

export const path = (...parts: (string | number)[]) => `/${parts.map((p) => encodeURIComponent(p)).join("/")}`;

/** go opens a view of the dashboard. */
export function go(to: string, replace = false) {
  const next = new URL(to, location.href);
  if (next.href === url.value.href) return;
  history[replace ? "replaceState" : "pushState"](null, "", next);
  const changed = next.pathname !== url.value.pathname;
  url.value = next;
  if (changed) scrollTo(0, 0);
}

/** setParameters changes parameters of the current view; empty values remove them. */
export function setParameters(changes: Record<string, string | number | undefined>) {
  go(url.value.pathname + query({ ...parameters.value, ...changes }), true);
}

addEventListener("popstate", () => {
  url.value = new URL(location.href);
});

addEventListener("click", (e) => {
  const a = e.target instanceof Element ? e.target.closest("a") : null;
  if (!a || e.defaultPrevented || e.button !== 0 || e.metaKey || e.ctrlKey || e.shiftKey || e.altKey) return;
  if (a.origin !== location.origin || a.target || a.hasAttribute("download") || a.pathname.startsWith(`${prefix}/v1/`)) return;
  e.preventDefault();
  go(a.href);
});
