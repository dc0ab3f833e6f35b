/** The project `e2e`: runs each check against real servers and toolchains, with its default options. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

it.for(['stores', 'fleet', 'kafka', 'languages'])('%s', async (name, { signal }) => {
  const args = ['--import', './scripts/run-typescript.mjs', `test/e2e/${name}/check-${name}.ts`]
  const check = spawn(process.execPath, args, { cwd: ROOT, stdio: ['ignore', 2, 2], signal })
  const [code] = await once(check, 'close')
  expect(code).toBe(0)
})
