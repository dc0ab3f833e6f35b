/** Runs a check against a page, which is opened anew for it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { openPage } from './open-page.mjs'

/**
 * @param subject.isBroken breaks the page first, in the way that this check must notice. `dead`: name of a control that
 *   does nothing, which the check must notice instead
 * @returns `problem`: what is wrong, or null; `isSkipped`: the page lacks what the check is about; `seen` and `used`:
 *   names of the controls that the page had, and of those that were used
 */
export async function runCheck(check, { browser, file, kind, axe, isBroken, dead, recipe, picture }) {
  const isEdited = isBroken && typeof check.broken === 'function'
  const path = isEdited ? file.replace(/\.html$/, '-broken.html') : file
  if (isEdited) writeFileSync(path, check.broken(readFileSync(file, 'utf8')))
  const options = { ...check.options, ...(isBroken && !isEdited ? { before: check.broken } : {}), dead }
  const patience = isBroken || dead !== undefined ? 3_000 : 20_000
  const controls = { seen: new Set(), used: new Set() }
  const pages = new Set()
  const open = async more => {
    const page = await openPage(browser, path, { ...options, ...more, patience })
    pages.add(page)
    return page
  }
  let result
  try {
    const page = await open({})
    const isSkipped = (await check.run({ page, open, axe, file: path, kind, recipe, picture })) === 'skipped'
    const complaints = [...new Set([...pages].flatMap(one => one.complaints))].slice(0, 5)
    result = { problem: complaints.length === 0 ? null : complaints.join('\n'), isSkipped }
  } catch (error) {
    result = { problem: error.name === 'AssertionError' ? textOf(error) : error.stack, isSkipped: false }
  }
  for (const page of pages) await closePage(page, controls)
  return { ...result, ...controls }
}

async function closePage(page, controls) {
  if (page.isClosed()) return
  const noted = await page
    .evaluate(() => {
      window.controls?.look?.()
      return window.controls && { seen: [...window.controls.seen], used: [...window.controls.used] }
    })
    // A page that hangs has been told as a problem.
    .catch(() => undefined)
  for (const name of noted?.seen ?? []) controls.seen.add(name)
  for (const name of noted?.used ?? []) controls.used.add(name)
  await page.close()
}

/** Without the comparison line by line, which says little about a page. */
function textOf({ message, actual, expected }) {
  const [text] = message.split('\n')
  if (actual === undefined || typeof actual === 'boolean') return text
  return `${text}\n${JSON.stringify(actual)}, expected ${JSON.stringify(expected)}`.slice(0, 1_500)
}
