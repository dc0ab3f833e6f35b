/** Finds the Go programs of a project for `trial init`: each main package, its built binary and its build command. */
import { readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { CONSUMER_APIS, GO_CLIENT } from '../project/kafka-clients.ts'
import { plainText, ProgramCode, sourceOf } from '../parsers/code/program-code.ts'
import { goModuleIn } from '../parsers/go-module.ts'
import { nameOf } from '../project/survey.ts'
import { type Checkout, filesIn, folderOf, type FoundCommand, listed, wayFrom } from './found-command.ts'

const OUTPUTS = ['', 'bin', 'build', 'dist', 'out', 'tmp']

export function findGoPrograms(checkout: Checkout, needsClient: boolean): readonly FoundCommand[] {
  const { project } = checkout
  const modules = project.files
    .filter(file => posix.basename(file) === 'go.mod')
    .map(file => ({ folder: folderOf(file), ...goModuleIn(plainText(project, file)) }))
  const sources = modules.length === 0 ? [] : filesIn(project, '', /\.go$/)
  const packageAt = (folder: string) => sources.filter(file => folderOf(file) === folder)
  const imported = (file: string): readonly string[] =>
    sourceOf(project, file).imports.flatMap(({ module: name }) =>
      modules
        .filter(({ path }) => `${name}/`.startsWith(`${path}/`))
        .flatMap(({ folder, path }) =>
          packageAt(posix.join(folder, `.${name.slice(path.length)}`).replace(/^\.$/, '')),
        ),
    )
  const isMain = (file: string): boolean => {
    const source = project.text(file)?.includes('main') ? sourceOf(project, file) : undefined
    return source?.package === 'main' && source.functions.some(({ name, isMethod }) => name === 'main' && !isMethod)
  }
  return sources.filter(isMain).flatMap((main): FoundCommand | [] => {
    const home = folderOf(main)
    const [module] = modules
      .filter(({ folder }) => !wayFrom(folder, home).startsWith('..'))
      .sort((a, b) => b.folder.length - a.folder.length)
    const reached = new Set(packageAt(home))
    for (const file of reached) for (const other of imported(file)) reached.add(other)
    const code = new ProgramCode(project, [...reached])
    const hasClient = code.sources.some(({ imports }) => imports.some(one => GO_CLIENT.test(one.module)))
    if (module === undefined || (needsClient && !hasClient)) return []
    const { folder, requires, path } = module
    const way = wayFrom(folder, home)
    const named = join(checkout.root, home).replace(/(?:[\\/](?:cmd|app|main|server|src))+$/, '')
    const name = nameOf(posix.basename(named), '')
    const binary = binaryOf(checkout, [folder, home], posix.join(path, way), name)
    return {
      name,
      language: 'go',
      folder,
      main,
      files: [...reached],
      manifest: requires.map(one => one.path).join('\n'),
      command: [`./${binary === undefined ? `bin/${name}` : wayFrom(folder, binary)}`],
      build: { tool: 'go', command: `go build -o bin/${name} ${way === '.' ? way : `./${way}`}`, folder },
      isBuilt: binary !== undefined,
      isConsumer: code.mentions(...CONSUMER_APIS.go),
      project,
    }
  })
}

/**
 * Finds the newest binary of a program. A Go binary contains the import path of its main package, whatever the file is
 * called. Only a binary that was built from a list of files must be recognised by its name.
 */
function binaryOf(checkout: Checkout, folders: readonly string[], path: string, name: string): string | undefined {
  return [...new Set(folders)]
    .flatMap(folder => OUTPUTS.flatMap(output => listed(checkout, posix.join(folder, output))))
    .map(file => ({ file, stats: statSync(join(checkout.root, file), { throwIfNoEntry: false }) }))
    .filter(({ stats }) => stats?.isFile() && (stats.mode & 0o100) !== 0)
    .sort((a, b) => b.stats!.mtimeMs - a.stats!.mtimeMs)
    .find(({ file }) => {
      const bytes = readFileSync(join(checkout.root, file))
      const isNamed = [name, 'main'].includes(posix.basename(file))
      return bytes.includes(`path\t${path}\n`) || (isNamed && bytes.includes('path\tcommand-line-arguments\n'))
    })?.file
}
