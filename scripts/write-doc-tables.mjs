/**
 * `npm run docs`: writes tables printed by commands into the README and the pages below docs/. Each line `<!-- trial
 * list THINGS --markdown -->` marks the table below it for replacement. With `--check` the script writes nothing and fails
 * when a table is out of date; a test runs it this way.
 */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const isCheck = process.argv.includes('--check')
const pages = [
  'README.md',
  ...readdirSync(`${root}docs`, { recursive: true })
    .filter(name => name.endsWith('.md'))
    .map(name => `docs/${name}`),
]
const texts = new Map(pages.map(page => [page, readFileSync(root + page, 'utf8')]))
const MARKED = /^<!-- trial list (\w+) --markdown -->\n\n?((?:\|.*\n)*)/gm

const things = [...new Set([...texts.values()].flatMap(text => [...text.matchAll(MARKED)].map(([, name]) => name)))]
const lines = things.map(name => ({ cwd: root, args: ['list', name, '--markdown'] }))
const batch = [`${root}test/cli/batch.mjs`, `${root}dist/src/cli/main.js`]
const printed = JSON.parse(execFileSync(process.execPath, batch, { input: JSON.stringify(lines), encoding: 'utf8' }))
const failed = printed.find(({ code }) => code !== 0)
if (failed !== undefined) throw new Error(failed.stderr)
const tables = new Map(things.map((name, index) => [name, printed[index].stdout]))

for (const [page, text] of texts) {
  const written = text.replace(MARKED, (_, name) => `<!-- trial list ${name} --markdown -->\n\n${tables.get(name)}`)
  if (written === text) continue
  if (!isCheck) writeFileSync(root + page, written)
  console.log(
    isCheck ? `${page}: its tables are not what the commands print; run \`npm run docs\`` : `${page}: tables written`,
  )
  if (isCheck) process.exitCode = 1
}
