/**
 * Module hooks with which Node itself loads the tests and the sources. Vite's module runner turns each import into a
 * getter, which slows the simulator down. This file is JavaScript because it runs before TypeScript can be loaded.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'oxc-transform'

const ROOT = new URL('../../', import.meta.url).href
/** The examples import the package as its users do, but tests run the sources. */
const ENTRIES = new Map([
  ['kafka-trial', `${ROOT}src/index.ts`],
  ['kafka-trial/vitest', `${ROOT}src/api/vitest/index.ts`],
])

/** Files that tests write elsewhere stand for a user's project, which the product has to load without this help. */
const isSource = url => url?.startsWith(ROOT) && /\.ts(?:\?|$)/.test(url)

/** Each story that a test makes, also through the product, is checked for the rules of stories. */
const CHECKED_STORY = `${ROOT}test/reports/story/checked-story.ts`
/** Reworded events name no record. */
const UNCHECKED = [CHECKED_STORY, `${ROOT}test/reports/reworded-events.ts`]
const buildsStories = url =>
  url === `${ROOT}src/replay/failure-report.ts` || (url?.startsWith(`${ROOT}test/`) && !UNCHECKED.includes(url))

/** Watch mode learns the imports of each file from Vitest's own hook, which comes next. */
const isWatching = process.env.VITEST_MODE === 'WATCH'

export function resolve(specifier, context, next) {
  if (specifier.endsWith('/build-story.ts') && buildsStories(context.parentURL)) return next(CHECKED_STORY, context)
  // Such an import names its file exactly, and Node would examine the file and its folders for each importer.
  if (!isWatching && isSource(context.parentURL) && /^\.\.?\/.*\.ts$/.test(specifier))
    return { url: new URL(specifier, context.parentURL).href, shortCircuit: true }
  return next((isSource(context.parentURL) && ENTRIES.get(specifier)) || specifier, context)
}

export function load(url, context, next) {
  if (!isSource(url)) return next(url, context)
  const file = fileURLToPath(url)
  const { code, map, errors } = transformSync(file, readFileSync(file, 'utf8'), { sourcemap: true })
  if (errors.length > 0) throw new SyntaxError(`${file}: ${errors[0].message}`)
  const encoded = Buffer.from(JSON.stringify({ ...map, sourcesContent: undefined })).toString('base64')
  const source = `${code}\n//# sourceMappingURL=data:application/json;base64,${encoded}`
  return { format: 'module', source, shortCircuit: true }
}
