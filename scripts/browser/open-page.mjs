/** Opens a report like a reader, and notes every complaint of the browser and every request. */
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'
import { nameControls, noteControls, stayOnPage } from './controls.mjs'
import { recordDrawing } from './drawing.mjs'

/** @public Knip does not see the import of `check-matrix.ts`. */
export const WIDE = { width: 1400, height: 900 }
export const PHONE = { width: 390, height: 800 }

/**
 * @param options.size WIDE or PHONE. `before`: a function that runs in the page before its script. `hasScript`: whether
 *   JavaScript is on. `hash`: end of the address. `patience`: milliseconds that anything may take. `dead`: name of a
 *   control that does nothing
 * @returns the page of puppeteer, with `complaints`
 */
export async function openPage(browser, file, options = {}) {
  const { size = WIDE, before, hasScript = true, hash = '', scheme = 'light', patience = 20_000, dead } = options
  const page = await browser.newPage()
  page.setDefaultTimeout(patience)
  const complaints = []
  page.complaints = complaints
  page.on('console', message => complaints.push(`console: ${message.text()}`))
  page.on('pageerror', error => complaints.push(`error: ${error?.message ?? error}`))
  page.on('request', request => {
    const url = request.url()
    // Firefox has the marks of lists and details in a font of its own, as `data:`.
    if (!url.startsWith('data:') && url.split('#')[0] !== address) complaints.push(`request: ${url.slice(0, 200)}`)
  })
  const address = pathToFileURL(file).href
  await page.setViewport(size)
  if (scheme !== 'light') await page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value: scheme }])
  if (!hasScript) await page.setJavaScriptEnabled(false)
  await page.evaluateOnNewDocument(nameControls)
  await page.evaluateOnNewDocument(noteControls, dead)
  await page.evaluateOnNewDocument(stayOnPage)
  await page.evaluateOnNewDocument(recordDrawing)
  if (before !== undefined) await page.evaluateOnNewDocument(before)
  await page.goto(`${address}${hash}`)
  const isReady = () => document.documentElement.dataset.ready !== undefined || document.scripts.length === 0
  if (hasScript) await eventually(page, isReady, 'it is ready')
  return page
}

/** Waits until a function in the page returns something true, which becomes the result. */
export async function eventually(page, condition, what, ...values) {
  try {
    const handle = await page.waitForFunction(condition, { polling: 50 }, ...values)
    return await handle.jsonValue()
  } catch (error) {
    throw new assert.AssertionError({ message: `never seen: ${what} (${error.message.split('\n')[0]})` })
  }
}

/** Time for the page to draw again. */
export const settle = page =>
  page.evaluate(() => new Promise(done => requestAnimationFrame(() => setTimeout(done, 20))))

/** Opens the tab of a panel, if the page has tabs. */
export async function openTab(page, id) {
  await (await page.$(`#tab-${id}`))?.click()
  await settle(page)
}
