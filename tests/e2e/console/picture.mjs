// Photographs the web console after MINUTES (default: 6), when its charts have filled.
//   node tests/e2e/console/picture.mjs LINK                 the picture in README, from the link
//                                                           that `make run` prints
//   node tests/e2e/console/picture.mjs DIRECTORY [PAGE...]  all pages and their dialogs, or those
//                                                           such as "devices", at plant.mjs
// LOOKS=desktop-light,phone-dark takes only these of the four looks.
import { mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { BRIDGE_PAGES } from './office.mjs';
import { Browser, settled, tour } from './pair.mjs';
import { Plant } from './plant.mjs';

const MINUTES = Number(process.env.MINUTES ?? 6);
const README = new URL('../../../docs/console.png', import.meta.url).pathname;
const SCREENS = { desktop: { width: 1360, height: 860 }, phone: { width: 390, height: 800 } };
const README_HEIGHT = 968;  // Ends below the charts.
const HEIGHT_MAX = 2000;
const LOOKS = (process.env.LOOKS ?? 'desktop-light,desktop-dark,phone-light,phone-dark').split(',');
const DETAILS = ['#/devices/client/andon-board', '#/devices/client/press-03', ...BRIDGE_PAGES,
  '#/topics/plant/hall-2/press-01/cycle'];
// The buttons that open the main dialogs of a page.
const DIALOGS = {
  '#/topics': ['Publish'], '#/users': ['Add user', 'Import', 'Delete machines'], '#/rules': ['Add rule'],
  '#/settings/history': ['Roll back to version 5'], '#/backups': ['Download a backup'], '#/alerts': ['Edit Mail'],
  '#/accounts': ['Add account', 'Create token'],
};
const [target, ...wanted] = process.argv.slice(2);
if (!target) throw new Error('Give the link that `make run` prints, or a directory.');
const directory = target.includes('://') ? null : target;

const nameOf = (address) => decodeURIComponent(address.slice(2)).replace(/\W+/g, '-') || 'overview';
const isWanted = (address) => wanted.length === 0 || wanted.some((prefix) => nameOf(address).startsWith(prefix));

async function photograph(page, name) {
  for (const look of LOOKS) {
    const [screen, colorScheme] = look.split('-');
    await page.setViewportSize(SCREENS[screen]);
    await page.emulateMedia({ colorScheme });
    await settled(page);
    // A taller window, unlike a full-page screenshot, extends the sidebar too.
    const height = Math.min(await page.evaluate(() => document.documentElement.scrollHeight), HEIGHT_MAX);
    await page.setViewportSize({ ...SCREENS[screen], height });
    await page.screenshot({ path: `${directory}/${name}-${look}.png` });
  }
}

async function photographWithDialogs(page, address) {
  await photograph(page, nameOf(address));
  for (const name of DIALOGS[address] ?? []) {
    await page.getByRole('button', { name, exact: true }).click();
    await page.getByRole('dialog').waitFor();
    await photograph(page, nameOf(`${address}/${name.toLowerCase()}`));
    await page.keyboard.press('Escape');
  }
}

const [plant, browser] = await Promise.all([directory && Plant.start(), Browser.start()]);
try {
  const page = await browser.open(plant?.pair.url ?? target, { viewport: SCREENS.desktop });
  await sleep(MINUTES * 60_000);
  if (directory) {
    mkdirSync(directory, { recursive: true });
    if (isWanted('#/login')) await photograph(page, 'login');
    await page.goto(plant.pair.link());
    await tour(page, DETAILS, (address) => photographWithDialogs(page, address), isWanted);
  } else {
    await page.getByText('Memory in use').first().waitFor();
    await page.setViewportSize({ ...SCREENS.desktop, height: README_HEIGHT });
    await settled(page);
    await page.screenshot({ path: README });
  }
  for (const mistake of page.mistakes) console.error(mistake);
  process.exitCode = page.mistakes.length > 0 ? 1 : 0;
} finally {
  await browser.stop();
  await plant?.stop();
}
process.exit();
