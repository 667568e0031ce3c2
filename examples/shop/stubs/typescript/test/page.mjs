// Prints the output of pages. Usage: node page.mjs CHROMIUM URL...
import { chromium } from "playwright-core";

const [executablePath, ...urls] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(180_000);
  for (const url of urls) {
    await page.goto(url);
    console.log(await page.textContent("pre"));
  }
} finally {
  await browser.close();
}
