/** Finds the browsers, and installs the packages that drive and check them: they are no dependencies of the project. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const HERE = fileURLToPath(new URL('.', import.meta.url))

/** @returns puppeteer, and the source of axe, which runs in the page */
export async function loadTools() {
  const isInstalled = ['puppeteer-core', 'axe-core'].every(name => {
    const installed = new URL(`node_modules/${name}/package.json`, import.meta.url)
    const wanted = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8')).dependencies[name]
    return existsSync(installed) && JSON.parse(readFileSync(installed, 'utf8')).version === wanted
  })
  if (!isInstalled) execFileSync('npm', ['ci', '--ignore-scripts', '--silent'], { cwd: HERE, stdio: ['ignore', 2, 2] })
  const { default: puppeteer } = await import('puppeteer-core')
  return { puppeteer, axe: readFileSync(new URL('node_modules/axe-core/axe.min.js', import.meta.url), 'utf8') }
}

/** @returns the path or name of the first browser that starts */
function findBrowser(names) {
  return names.filter(Boolean).find(name => spawnSync(name, ['--version'], { stdio: 'ignore' }).status === 0)
}

export const findChromium = () =>
  findBrowser([process.env.CHROMIUM, 'chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'])
export const findFirefox = () => findBrowser([process.env.FIREFOX, 'firefox-esr', 'firefox'])

/** Starts a browser without a window. Puppeteer wants a whole path. */
export function startBrowser(puppeteer, browser, name) {
  const executablePath = name.includes('/') ? name : execFileSync('which', [name], { encoding: 'utf8' }).trim()
  const isChromium = browser === 'Chromium'
  return puppeteer.launch({
    browser: isChromium ? 'chrome' : 'firefox',
    executablePath,
    headless: true,
    protocolTimeout: 120_000,
    args: isChromium ? ['--no-sandbox', '--disable-gpu', '--disable-background-networking', '--lang=en-US'] : [],
  })
}
