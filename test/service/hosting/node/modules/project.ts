/** Projects in temporary folders. Their programs run in the loader and in Node itself. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { GlobalBindings, GlobalNames } from '../../../../../src/service/hosting/node/modules/global-bindings.ts'
import { ModuleLoader } from '../../../../../src/service/hosting/node/modules/module-loader.ts'
import { ModuleResolver } from '../../../../../src/service/hosting/node/modules/module-resolver.ts'
import { ModuleSources } from '../../../../../src/service/hosting/node/modules/module-source.ts'
import { prepareStacks } from '../../../../../src/service/hosting/node/stacks.ts'

type Files = Readonly<Record<string, string>>

/** Writes the files into a new folder. Its `node_modules` is there, so that converted modules are kept there, too. */
export function project(files: Files): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'kafka-trial-modules-')))
  mkdirSync(join(folder, 'node_modules'))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

prepareStacks(() => undefined)

const real = createRequire(import.meta.url)

export class Host {
  readonly lines: string[] = []
  private readonly resolver = new ModuleResolver()
  private readonly sources = new ModuleSources(new GlobalNames(['print']), this.resolver)

  /** Runs the program as a new incarnation of a process. */
  async run(file: string, standIns: Files = {}): Promise<string[]> {
    const lines: string[] = []
    const loader: ModuleLoader = new ModuleLoader({
      importerAt: file => (id: unknown) => loader.import(id, file),
      sources: this.sources,
      resolver: this.resolver,
      globals: new GlobalBindings({
        print: (...values: readonly unknown[]) => lines.push(values.map(String).join(' ')),
      }),
      builtin: name => (name === 'module' ? { createRequire: loader.createRequire } : real(`node:${name}`)),
      standIns: new Map(Object.entries(standIns)),
      refuse(name, member) {
        throw new Error(`refused the native add-on ${name} (${member})`)
      },
      cwd: () => dirname(file),
      // With the host's paths, the output can be compared with Node's.
      mounts: { seen: path => path, onHost: path => path, withSeenPaths: text => text },
    })
    try {
      await loader.run(file)
      // Code after `import()` may still have to run.
      await new Promise(resolve => void setTimeout(resolve, 5))
    } catch (error) {
      const { code, name, message } = error as NodeJS.ErrnoException
      lines.push(`${name} ${code ?? ''}: ${message}`)
    }
    return lines.join('\n').split('\n')
  }
}

const RUNNER = `
globalThis.print = (...values) => console.log(values.map(String).join(' '))
process.on('uncaughtException', ({ name, code, message }) => print(name + ' ' + (code ?? '') + ': ' + message))
`

/** What Node prints for the same program. */
export function byNode(folder: string, entry: string): string[] {
  const runner = join(folder, 'node_modules', 'runner.cjs')
  writeFileSync(runner, RUNNER)
  const { stdout } = spawnSync(process.execPath, ['-r', runner, join(folder, entry)], { encoding: 'utf8' })
  return stdout.split('\n').slice(0, -1)
}
