/**
 * `npm run check -- wrong-rules`: shows that conversations can fail. Each entry of `wrong-rules.json` makes one rule of
 * the simulated cluster wrong, in a bundle of its own; the recorded responses of Kafka must then show a difference.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const PROGRAM = join(ROOT, 'dist/bench/with-wrong-rule.js')
const RECORDING = process.argv[2] ?? join(ROOT, 'test/conformance/recorded/kafka-4.3.1.json.gz')
const CONVERSATIONS = '500'
const LEAST_FOUND = 27

/** @param rule undefined: all rules are right @returns the last line of the comparison, and whether it failed */
async function compareWith(rule) {
  const transform = (code, path) =>
    rule !== undefined && path === join(ROOT, rule.file) ? code.replace(rule.find, () => rule.replace) : undefined
  const bundle = await rolldown({
    input: join(ROOT, 'test/conformance/main.ts'),
    platform: 'node',
    tsconfig: false,
    external: /^[^./](?!:)/,
    logLevel: 'silent',
    plugins: [{ name: 'wrong-rule', transform }],
  })
  await bundle.write({ file: PROGRAM, format: 'esm', codeSplitting: false })
  await bundle.close()
  const flags = ['--against', RECORDING, '--conversations', CONVERSATIONS, '--bail']
  const { stdout, stderr } = spawnSync(process.execPath, [PROGRAM, ...flags], { encoding: 'utf8' })
  const [, count, different] = /^(\d+) conversations, (\d+) with/m.exec(stdout) ?? []
  if (count === undefined) throw new Error(`the comparison broke off\n${stderr}`)
  return { count, isFound: different !== '0' }
}

const rules = JSON.parse(readFileSync(join(ROOT, 'scripts/wrong-rules.json'), 'utf8'))
for (const { file, find } of rules)
  if (!readFileSync(join(ROOT, file), 'utf8').includes(find)) throw new Error(`${file} does not contain: ${find}`)
let found = 0
try {
  if ((await compareWith(undefined)).isFound) throw new Error('the answers differ without a wrong rule')
  for (const rule of rules) {
    const { count, isFound } = await compareWith(rule)
    if (isFound) found++
    console.log(`${isFound ? 'found after' : 'MISSED in  '} ${count.padStart(3)} conversations: ${rule.what}`)
  }
} finally {
  rmSync(PROGRAM, { force: true })
}
console.log(`${found} of ${rules.length} wrong rules found`)
process.exitCode = found >= LEAST_FOUND ? 0 : 1
