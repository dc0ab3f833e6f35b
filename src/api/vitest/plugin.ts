/**
 * `kafka-trial/plugin` sets up Vitest for trials. The simulation loads the modules of a service itself, so without this
 * plugin neither `vitest related` nor watch mode knows that a test depends on them.
 */
import { isInPackages } from '../../base/files/native-path.ts'
import { PACKAGE } from '../../base/package-folder.ts'
import { buildModules } from '../../service/hosting/node/librdkafka/module/build-modules.ts'
import { clientsSeenFrom } from '../../service/hosting/node/librdkafka/module/installed.ts'
import { filesNamedBy, importsPackage, isImportable, isScript } from './named-files.ts'
import { VITEST_ARGUMENTS } from './plugin-variable.ts'

/** The part of Vite's `Plugin` that is used here, so that these types need no particular version of Vite. */
export interface VitestPlugin {
  readonly name: string
  config(): object
  configResolved(config: { readonly root: string }): Promise<void>
  transform(this: { addWatchFile(file: string): void }, code: string, id: string): { code: string; map: null } | null
}

/**
 * Loads `kafka-trial/register` before each test file, and makes a test depend on the files that its definitions name.
 * @example
 * ```ts
 * import { kafkaTrial } from 'kafka-trial/plugin'
 *
 * export default { plugins: [kafkaTrial()] }
 * ```
 */
export function kafkaTrial(): VitestPlugin {
  return {
    name: 'kafka-trial',
    config(config: { test?: { setupFiles?: string | string[] } } = {}) {
      // Vite would append a returned list to that of the user, whose setup files must come second.
      const test = (config.test ??= {})
      test.setupFiles = [...new Set(['kafka-trial/register', test.setupFiles ?? []].flat())]
      // The command that replays a failure must repeat `--config`.
      process.env[VITEST_ARGUMENTS] = JSON.stringify(process.argv.slice(2))
      // Vitest would transform a linked package, and warn of each source that its source maps name.
      const folder = `${PACKAGE}dist/`.replaceAll('\\', '/').replace(/[$()*+.?[\]^{|}]/g, '\\$&')
      return { test: { server: { deps: { external: [new RegExp(folder)] } } } }
    },
    // In a test, the build of librdkafka would count towards its timeout.
    configResolved: ({ root }) => buildModules(clientsSeenFrom(root)),
    transform(code, id) {
      if (!isScript(id) || isInPackages(id) || !importsPackage(code)) return null
      const files = filesNamedBy(id)
      for (const file of files) this.addWatchFile(file)
      // `vitest related` follows only imports. These never run, and they come last, so the source map stays valid.
      const imports = files
        .filter(isImportable)
        .map(file => `;() => import(${JSON.stringify(file.replaceAll('\\', '/'))})`)
      return { code: [code, ...imports].join('\n'), map: null }
    },
  }
}
