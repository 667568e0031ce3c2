// The site's switch for dark colors. The shared stylesheet knows only the system's preference.

// VitePress stores "dark", "light" or "auto" here.
const key = "vitepress-theme-appearance";
const systemIsDark = "(prefers-color-scheme: dark)";

function choice(): string | null {
  try {
    return localStorage.getItem(key);
  } catch {
    return null; // the browser blocks storage
  }
}

/** followSiteTheme applies the site's choice, also when another tab changes it. */
export function followSiteTheme() {
  const rules = [...document.styleSheets].flatMap((sheet) => [...sheet.cssRules]);
  const dark = rules.filter((rule) => rule instanceof CSSMediaRule).filter((rule) => rule.conditionText === systemIsDark);
  const apply = () => {
    const chosen = choice();
    const forced = chosen === "dark" || chosen === "light" ? chosen : "";
    document.documentElement.style.colorScheme = forced;
    for (const rule of dark) rule.media.mediaText = { dark: "all", light: "not all", "": systemIsDark }[forced];
  };
  apply();
  addEventListener("storage", apply);
  addEventListener("pageshow", apply); // a page in the back/forward cache gets no storage events
}
