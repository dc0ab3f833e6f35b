/** Fills the generated parts of pages. Each lies between `<!-- generated: NAME -->` and `<!-- end -->`. */
import { apiReference } from './api-reference.ts'
import { CATALOGUES } from './catalogue-reference.ts'
import { cliReference } from './cli-reference.ts'
import { clientBugsReference } from './client-bugs-reference.ts'
import { clientReference } from './client-reference.ts'
import { conditionsReference } from './conditions-reference.ts'
import { SCENE_TEXTS_FILE, sceneTextsSource } from './known-issues-reference.ts'
import { markdownFiles, readPage } from './markdown.ts'
import { reasonsReference } from './reasons-reference.ts'
import { exceptionsReference } from './exceptions-reference.ts'

const PARTS: Readonly<Record<string, () => string | Promise<string>>> = {
  ...CATALOGUES,
  api: apiReference,
  cli: cliReference,
  'client-bugs': clientBugsReference,
  'client-settings': clientReference,
  conditions: conditionsReference,
  exceptions: exceptionsReference,
  reasons: reasonsReference,
}
const PART = /^<!-- generated: ([\w-]+) -->\n[^]*?^<!-- end -->$/gm

/** The pages, and the copy of the scenes' texts, that differ from what the source says, with their right text. */
export async function stalePages(read = readPage): Promise<Map<string, string>> {
  const unused = new Set(Object.keys(PARTS))
  const stale = new Map<string, string>()
  for (const path of markdownFiles('docs')) {
    const before = read(path)
    let page = before
    for (const [part, name] of before.matchAll(PART)) {
      if (!unused.delete(name!)) throw new Error(`${path}: the part '${name}' is unknown, or on another page too`)
      const text = await PARTS[name!]!()
      page = page.replace(part, () => `<!-- generated: ${name} -->\n\n${text}\n\n<!-- end -->`)
    }
    if (page !== before) stale.set(path, page)
  }
  if (unused.size > 0) throw new Error(`no page has the generated parts ${[...unused].join(', ')}`)
  const sceneTexts = sceneTextsSource()
  if (read(SCENE_TEXTS_FILE) !== sceneTexts) stale.set(SCENE_TEXTS_FILE, sceneTexts)
  return stale
}
