/**
 * Lets Node 20 run the scripts in TypeScript: `node --import ./scripts/run-typescript.mjs FILE.ts`. It only removes
 * types. jiti does the same, but needs 40 processor seconds the first time that a script imports the whole program.
 */
import { readFileSync } from 'node:fs'
import { register } from 'node:module'
import { fileURLToPath } from 'node:url'
import { isMainThread } from 'node:worker_threads'
import { transformSync } from 'oxc-transform'

// Node loads this file once more, in the thread of its hooks.
if (isMainThread) register(import.meta.url)

export function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context)
  const file = fileURLToPath(url)
  const { code, errors } = transformSync(file, readFileSync(file, 'utf8'))
  if (errors.length > 0) throw new SyntaxError(`${file}: ${errors[0].message}`)
  return { format: 'module', source: code, shortCircuit: true }
}
