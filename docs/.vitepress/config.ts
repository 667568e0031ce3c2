// Builds the manual as a site. The pages are written for the repository, so this file adapts their links, anchors and diagrams.
import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { type DefaultTheme, defineConfig, type MarkdownRenderer } from "vitepress";

const repository = "https://github.com/ringmaster/ringmaster";
const base = process.env.DOCS_BASE ?? "/";
// 'make docs' adds the playground after this build. The pages link to the published one, which a reader of the repository can open.
const playground = "https://ringmaster.github.io/ringmaster/play/";

/** Returns the sections and pages of the manual's index. */
function sidebar(): DefaultTheme.SidebarItem[] {
  const index = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const sections = index.split("\n## ").slice(1).map((section) => ({
    text: section.slice(0, section.indexOf("\n")),
    collapsed: true,
    items: [...section.matchAll(/^\| \[(.+?)\]\((\w[^)]*)\)/gm)].map(([, text, page]) => ({ text, link: `/${onSite(page)}` })),
  }));
  return sections.filter(({ items }) => items.length > 0);
}

/** A folder's README is its index. */
function onSite(path: string): string {
  return path.replace(/(^|\/)README\.md/, "$1index.md");
}

/** Returns a heading's anchor as GitHub forms it. */
function slugify(heading: string): string {
  return heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-");
}

/** Points links to anything but a page of the manual at the repository. */
function adaptLinks(md: MarkdownRenderer): void {
  md.core.ruler.push("repository_links", ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const href = token.attrGet("href");
      if (href === playground) {
        token.attrSet("href", `${base}play/`);
        token.attrSet("target", "_self"); // it is not a page of the router
        token.attrSet("class", "playground");
        continue;
      }
      if (!href || /^(\w+:|#)/.test(href)) continue;
      const target = posix.join("docs", posix.dirname(env.relativePath ?? ""), href);
      const isPage = /^docs\/.*\.md(#|$)/.test(target);
      token.attrSet("href", isPage ? onSite(href) : `${repository}/blob/main/${target}`);
    }
  });
}

/** Replaces a paragraph that is a linked animation by a Recording, which a reader can pause. Its still has the suffix -still. */
function adaptRecordings(md: MarkdownRenderer): void {
  md.core.ruler.push("recordings", ({ tokens }) => {
    for (const paragraph of tokens) {
      const [link, image] = paragraph.children ?? [];
      const source = image?.attrGet("src");
      if (link?.attrGet("class") !== "playground" || !source) continue;
      const picture = (file: string) => `<img src="./${file}" alt="${md.utils.escapeHtml(image.content)}">`;
      link.type = "html_inline";
      link.content =
        `<Recording href="${link.attrGet("href")}"><template #moving>${picture(source)}</template>` +
        `<template #still>${picture(source.replace(".webp", "-still.webp"))}</template></Recording>`;
      paragraph.children = [link];
    }
  });
}

function adaptCode(md: MarkdownRenderer): void {
  const { fence, code_inline: inline } = md.renderer.rules;
  md.renderer.rules.fence = (tokens, i, ...rest) =>
    tokens[i].info === "mermaid" ? `<Diagram source="${md.utils.escapeHtml(tokens[i].content)}" />` : fence!(tokens, i, ...rest);
  // Vue would evaluate double braces in these.
  md.renderer.rules.code_block = fence;
  md.renderer.rules.code_inline = (...args) => inline!(...args).replace("<code", "<code v-pre");
}

/** Matches a figure with its range or its counterpart, and its unit, such as "133 (75–164) ms" or "30 / 114". */
const figure = /\d[\d,.]* (?:\([\d,.]+–[\d,.]+\)|\/ \d[\d,.]*)(?: (?:%|(?:[µm]?s|[KMG]iB)\b))?/g;

/** Browsers would break a figure at its spaces, and after the dash of its range. */
function keepFiguresTogether(md: MarkdownRenderer): void {
  const { text } = md.renderer.rules;
  md.renderer.rules.text = (...args) => text!(...args).replace(figure, '<span class="figure">$&</span>');
}

export default defineConfig({
  title: "Ringmaster",
  description: "Actors that keep their state when machines die",
  base,
  outDir: "../bin/site",
  rewrites: onSite,
  ignoreDeadLinks: "localhostLinks",
  head: [["link", { rel: "icon", href: "data:," }]],
  vite: { build: { chunkSizeWarningLimit: 2000 } }, // Mermaid and the search index load on demand
  markdown: {
    anchor: { slugify },
    attrs: { disable: true }, // braces are text on GitHub
    config: (md) => md.use(adaptLinks).use(adaptRecordings).use(adaptCode).use(keepFiguresTogether),
  },
  themeConfig: {
    nav: [
      { text: "Playground", link: "/play/", target: "_self" },
      { text: "Start", link: "/start" },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: "local", options: { miniSearch: { searchOptions: { combineWith: "AND" } } } },
    socialLinks: [{ icon: "github", link: repository }],
  },
});
