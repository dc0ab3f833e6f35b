/**
 * `npm run wording`: counts turns of phrase in comments that make a reader guess what is meant, for each 1 000
 * words, and exits with 1 when one of them stands more often than its limit. `-- --show` prints each place.
 * The limits are the highest rates found in fast-check, turmoil, TigerBeetle and Kafka's raft module.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseSync } from 'oxc-parser'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const FOLDERS = ['src', 'checkers', 'workloads', 'reports', 'bench', 'examples', 'scripts', 'test']

/** What to write instead: the part that acts (broker, leader, request), and what it does (returns, rejects, publishes). */
const KINDS = [
  {
    name: 'who, whoever, nobody',
    limit: 0.4,
    words: /\b(who|whom|whose|whoever|nobody|no one|somebody|anybody|everybody)\b/gi,
  },
  {
    name: 'say, tell, ask, hear',
    limit: 2,
    words: /\b(say|says|said|saying|tell|tells|told|telling|ask|asks|asked|asking|hear|hears|heard|hearing)\b/gi,
  },
  {
    name: 'that one, the one',
    limit: 1.2,
    words: /\b((the|that|this|other|another|former|old|new) ones?|ones|one (that|which|who))\b/gi,
  },
  { name: 'reign, former life, play', limit: 0, words: /\b(reigns?|former li(fe|ves)|plays?|played)\b/gi },
]

/** Comments of every source file, with the line on which each begins. Generated code is not counted. */
function* comments() {
  for (const folder of FOLDERS) {
    for (const entry of readdirSync(join(ROOT, folder), { withFileTypes: true, recursive: true })) {
      const path = join(entry.parentPath, entry.name)
      if (!entry.isFile() || !/\.(ts|mjs)$/.test(path) || /generated|released\/engine|reports\/runs/.test(path))
        continue
      const source = readFileSync(path, 'utf8')
      for (const { value, start } of parseSync(path, source).comments) {
        yield {
          path: relative(ROOT, path),
          line: source.slice(0, start).split('\n').length,
          text: value.replace(/\n\s*\*/g, '\n'),
        }
      }
    }
  }
}

const found = KINDS.map(() => [])
let words = 0
for (const { path, line, text } of comments()) {
  words += text.match(/[A-Za-z][A-Za-z'-]*/g)?.length ?? 0
  KINDS.forEach((kind, index) => {
    for (const match of text.matchAll(kind.words)) {
      found[index].push(`${path}:${line + text.slice(0, match.index).split('\n').length - 1}: ${match[0]}`)
    }
  })
}
console.log(`${words} words of comments; for each 1 000:`)
KINDS.forEach(({ name, limit }, index) => {
  const rate = (found[index].length / words) * 1000
  if (process.argv.includes('--show')) console.log(found[index].join('\n'))
  console.log(`${name}: ${rate.toFixed(2)}, at most ${limit}`)
  if (rate > limit) process.exitCode = 1
})
