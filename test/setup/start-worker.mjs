/** The first file that a test worker loads. It installs the hooks for TypeScript, and then loads the runner. */
import module from 'node:module'

if (module.registerHooks === undefined) module.register('./typescript-hooks.mjs', import.meta.url)
else module.registerHooks(await import('./typescript-hooks.mjs'))

await import('./environment.ts')

export default (await import('./runner.ts')).default
