/**
 * `node scripts/bundle-released.mjs`: writes the engine of the released commit into one file with all that it needs.
 * Tokens of format t3 name a seed and a choice among what that engine draws and does, so no other engine can read them.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const TARGET = join(ROOT, 'src/trial/released/engine.mjs')

const main = execFileSync(process.execPath, [join(ROOT, 'scripts/released.mjs'), '8fd9719'], {
  encoding: 'utf8',
}).trim()
const dist = join(dirname(main), '../..')
const folder = mkdtempSync(join(tmpdir(), 'released-engine-'))
const entry = join(folder, 'entry.mjs')
writeFileSync(
  entry,
  `export { defineWorkload } from '${dist}/src/index.js'
export { resolveToken } from '${dist}/src/trial/resolve-token.js'
export { encodeToken } from '${dist}/src/plan/token.js'
export { runTrial } from '${dist}/src/trial/run-plan.js'
export { WORKLOADS } from '${dist}/workloads/index.js'
`,
)
const bundle = await rolldown({ input: entry, platform: 'node' })
const { output } = await bundle.generate({ format: 'esm', minify: true, codeSplitting: false })
rmSync(folder, { recursive: true })
if (output.length !== 1) throw new Error(`expected one file, got ${output.map(({ fileName }) => fileName).join(', ')}`)

const noticeOf = (name, file, from = '') => {
  const text = readFileSync(join(dist, '../node_modules', name, file), 'utf8')
  return `${name}: ${text.slice(text.indexOf(from)).trim()}`
}
const notices = [
  noticeOf('fast-check', 'LICENSE'),
  noticeOf('pure-rand', 'LICENSE'),
  noticeOf('seedrandom', 'README.md', 'Copyright 2019 David Bau'),
]
const head = `The engine of commit 8fd9719, written by scripts/bundle-released.mjs. It includes:\n\n${notices.join('\n\n')}`
writeFileSync(TARGET, `/*!\n${head.replaceAll('*/', '* /')}\n*/\n${output[0].code}`)
console.log(`${TARGET}: ${Math.round(output[0].code.length / 1024)} KB`)
