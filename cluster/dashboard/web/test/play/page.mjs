// Steps on the playground's page.

export const button = (page, name) => page.getByRole("button", { name, exact: true });

/** shoot saves what the window shows, if SHOTS names a directory. */
export const shoot = (page, name) => process.env.SHOTS && page.screenshot({ path: `${process.env.SHOTS}/${name}.png` });

/** seek stops the time at a tick, and waits for its frame. */
export async function seek(page, tick) {
  await page.getByRole("slider", { name: "Time" }).fill(String(tick));
  await page.getByRole("timer").getByText(`${(tick / 10).toFixed(1)} s`, { exact: true }).waitFor();
}

/** act presses a button that takes one step of a stopped time, and waits for its frame. */
export async function act(page, name) {
  const before = await page.getByRole("timer").textContent();
  await button(page, name).click();
  await page.getByRole("timer").filter({ hasNotText: before }).waitFor();
}

/** inSight reports whether all of an element is in the window, and nothing covers its top or bottom. */
export const inSight = (locator) =>
  locator.evaluate((element) => {
    const { x, width, top, bottom } = element.getBoundingClientRect();
    return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(x + width / 2, y)));
  });
