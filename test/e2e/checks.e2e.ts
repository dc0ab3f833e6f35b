/** The project `e2e`. `npm run test:e2e -- NAME [OPTION...]` runs one check, and `npm run test:e2e` all of them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, inject, it } from 'vitest'
import { SHELL_ENV } from '../setup/environment.ts'
import { CHECKS } from './checks.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

const names = Object.keys(CHECKS)
const withOwnFile = readdirSync(new URL('.', import.meta.url)).flatMap(
  file => /^(?!checks\.).+(?=\.e2e\.ts$)/.exec(file) ?? [],
)
const [chosen, ...options] = inject('checkArguments')
if (chosen !== undefined && !names.includes(chosen))
  throw new Error(`there is no check called '${chosen}'\nhint: known: ${[...names, ...withOwnFile].join(', ')}`)

it.for(chosen === undefined ? names : [chosen])('%s', async (name, { signal }) => {
  const args = ['--import', './scripts/run-typescript.mjs', CHECKS[name]!, ...options]
  const check = spawn(process.execPath, args, { cwd: ROOT, env: SHELL_ENV, stdio: ['ignore', 1, 2], signal })
  const [code] = await once(check, 'close')
  expect(code, 'the exit code').toBe(0)
})
