/**
 * `node scripts/bundle-released.mjs`: writes the engine of the released commit into one file, without its packages.
 * Tokens of format t3 name a seed and a choice among what that engine draws and does, so no other engine can read them.
 *
 * That engine uses the pinned versions of fast-check, pure-rand and seedrandom, because other versions may generate
 * other plans. To upgrade one of them, keep the old version under an npm alias for the engine, and replay all tokens
 * with `npx vitest run test/released`.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const TARGET = join(ROOT, 'compat/8fd9719/engine.mjs')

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
const bundle = await rolldown({ input: entry, platform: 'node', external: /^[^./](?!:)/ })
const { output } = await bundle.generate({ format: 'esm', minify: true, codeSplitting: false })
rmSync(folder, { recursive: true })
if (output.length !== 1) throw new Error(`expected one file, got ${output.map(({ fileName }) => fileName).join(', ')}`)

const head = '/*! The engine of commit 8fd9719, written by scripts/bundle-released.mjs. Do not edit it. */'
writeFileSync(TARGET, `${head}\n${output[0].code}`)
console.log(`${TARGET}: ${Math.round(output[0].code.length / 1024)} KB`)
