/**
 * `npm run test:e2e -- site`: builds the site into docs/site/dist, and checks its search, its sample reports and the
 * anchors of its links. The build itself fails for a link to a missing page.
 *
 * `npm run preview --prefix docs/site` serves the result. To publish it below a path, build it with
 * `SITE_BASE=/kafka-trial/`.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { ROOT } from './markdown.ts'
import { writeContent } from './site-content.ts'
import { SAMPLES, writeSamples } from './site-samples.ts'

const SITE = join(ROOT, 'docs/site')
const CONTENT = join(SITE, '.content')
const DIST = join(SITE, 'dist')
/** The search box shows no more. */
const SHOWN_RESULTS = 16
/** Each query, with a page that must be among its results. */
const QUERIES = {
  'dead letter': 'docs/guides/common-mistakes.html',
  seed: 'docs/guides/replay.html',
  'min.insync.replicas': 'docs/guides/common-mistakes.html',
}

interface SearchIndex {
  search(query: string, options: unknown): readonly { readonly id: string }[]
}

/** Loads the built index with the library that the site's search box uses. */
async function loadIndex(): Promise<SearchIndex> {
  const chunks = join(DIST, 'assets/chunks')
  const name = readdirSync(chunks).find(one => one.startsWith('@localSearchIndex'))
  assert(name !== undefined, 'the site has no search index')
  const { default: json } = await import(pathToFileURL(join(chunks, name)).href)
  const MiniSearch = createRequire(join(SITE, 'node_modules/vitepress/package.json'))('minisearch')
  return MiniSearch.loadJSON(json, { fields: ['title', 'titles', 'text'], storeFields: ['title', 'titles'] })
}

async function checkSearch(): Promise<void> {
  const index = await loadIndex()
  const options: unknown = JSON.parse(readFileSync(join(SITE, 'search-options.json'), 'utf8'))
  for (const [query, page] of Object.entries(QUERIES)) {
    const found = index.search(query, options).slice(0, SHOWN_RESULTS)
    const place = found.findIndex(({ id }) => id.includes(page))
    assert(place >= 0, `the search for '${query}' does not find ${page}, but: ${found.map(({ id }) => id).join(', ')}`)
    console.log(`'${query}': result ${place + 1} is ${found[place]!.id}`)
  }
}

function checkAnchors(): void {
  const files = readdirSync(DIST, { recursive: true, encoding: 'utf8' }).filter(name => name.endsWith('.html'))
  const pages = new Map(files.map(name => [join(DIST, name), readFileSync(join(DIST, name), 'utf8')]))
  const broken = [...pages].flatMap(([file, html]) =>
    [...html.matchAll(/href="(\.[^"#]*)#([^"]+)"/g)].flatMap(([link, path, anchor]) => {
      const target = fileURLToPath(new URL(path!.replace(/\/$/, '/index.html'), pathToFileURL(file)))
      return pages.get(target)?.includes(`id="${anchor}"`) === true ? [] : [`${file}: ${link}`]
    }),
  )
  assert.deepEqual(broken, [], 'links lead to missing anchors')
}

const npm = (...args: string[]): void => void execFileSync('npm', args, { cwd: SITE, stdio: 'inherit' })

npm('ci')
rmSync(CONTENT, { recursive: true, force: true })
writeContent(CONTENT)
writeSamples(CONTENT)
npm('run', 'build')
await checkSearch()
checkAnchors()
for (const { name } of SAMPLES)
  assert.match(readFileSync(join(DIST, `reports/${name}.html`), 'utf8'), /data-docs><a href=/, name)
console.log('The site is in docs/site/dist. To open it: npm run preview --prefix docs/site')
