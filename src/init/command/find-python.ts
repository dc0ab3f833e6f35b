/**
 * Finds the Python programs of a project for `trial init`, with the commands that install and start them. A program may
 * be a script, a module, an application that a server runs, or a Django management command.
 */
import { join, posix } from 'node:path'
import { CONSUMER_APIS, PYTHON_CLIENT } from '../project/kafka-clients.ts'
import { ProgramCode, sourceOf } from '../parsers/code/program-code.ts'
import { calleeOf, dottedName, type SourceFile } from '../parsers/code/syntax.ts'
import { PYTHON_MANIFEST, pythonPackageOf } from '../parsers/python-packages.ts'
import type { Project } from '../project/project.ts'
import { nameOf } from '../project/survey.ts'
import {
  type BuildCommand,
  type Checkout,
  exists,
  filesIn,
  folderOf,
  type FoundCommand,
  listed,
  upFrom,
  wayFrom,
} from './found-command.ts'

const importsClient = ({ imports }: SourceFile): boolean =>
  imports.some(({ module }) => PYTHON_CLIENT.test(module.split('.')[0]!))

/** Returns whether top-level code starts something. Other top-level calls merely configure a library. */
const isScript = ({ actions, functions }: SourceFile): boolean =>
  actions.some(action => {
    const name = calleeOf(action)
    return (
      action.is !== 'call' ||
      /main|run|start|consum/.test(name) ||
      (action.of?.is === 'name' && functions.some(one => one.name === name))
    )
  })

/** Finds a module-level variable that holds an application for a server or worker, such as `app = FastAPI()`. */
function applicationIn({ variables, functions, imports }: SourceFile) {
  const ofFaust = imports.flatMap(({ module, names }) => (module === 'faust' ? names : []))
  const kindOf = (maker: string): string | undefined =>
    maker === 'faust.App' || (maker === 'App' && ofFaust.includes(maker))
      ? 'Faust'
      : ['FastAPI', 'Starlette', 'FastStream', 'Faust', 'create_app'].find(one =>
          maker.split('.').at(-1)!.startsWith(one),
        )
  return variables.flatMap(({ name, value, at }) => {
    const kind = value?.is === 'call' ? kindOf(dottedName(value)) : undefined
    return kind === undefined || functions.some(({ from, to }) => from <= at && at < to) ? [] : { name, kind }
  })[0]
}

export function findPythonPrograms(checkout: Checkout, needsClient: boolean): readonly FoundCommand[] {
  const { project } = checkout
  const sources = new Set(filesIn(project, '', /\.py$/))
  if (needsClient && ![...sources].some(file => PYTHON_CLIENT.test(project.text(file) ?? ''))) return []
  const manifests = project.files.filter(file => PYTHON_MANIFEST.test(file))
  const packages = new Map(manifests.map(file => [file, pythonPackageOf(project, file)]))
  const scripts = [...packages.values()].flatMap(one => one.scripts).map(script => script.split(':'))
  return [...sources].flatMap((main): FoundCommand | [] => {
    const source = sourceOf(project, main)
    const isOfDjango = /(?:^|\/)management\/commands\/[a-z]\w*\.py$/.test(main)
    const script = scripts.find(([module]) => module!.split('.').at(-1) === posix.parse(main).name)?.[1]
    const isStarted = isScript(source) || main.endsWith('__main__.py')
    if (!isOfDjango && !isStarted && applicationIn(source) === undefined && script === undefined) return []
    const above = upFrom(folderOf(main))
    const folder = above.find(one => manifests.some(file => folderOf(file) === one)) ?? ''
    // The import root is taken to be the folder from which the most imports can be resolved.
    const [{ root, files }] = above
      .map(one => ({ root: one, files: reachedFrom(project, sources, main, one) }))
      .filter((one, at) => at > 0 || !source.imports.some(({ module }) => module.startsWith('.')) || one.root === '')
      .sort((a, b) => b.files.length - a.files.length) as [{ root: string; files: string[] }]
    if (isOfDjango) files.push(...filesIn(project, folder, /(?:settings|models)(?:\/\w+)?\.py$/))
    const all = new ProgramCode(project, files)
    if (needsClient && !all.sources.some(importsClient)) return []
    const module = wayFrom(root, main)
      .replace(/(?:\/__(?:main|init)__)?\.py$/, '')
      .replaceAll('/', '.')
    const ofServer = serverArguments(source, module, all, isStarted)
    const args = isOfDjango
      ? [
          wayFrom(
            folder,
            manifests.find(file => file === posix.join(folder, 'manage.py')) ?? posix.join(root, 'manage.py'),
          ),
          posix.parse(main).name,
        ]
      : (ofServer ??
        (!isStarted && script !== undefined
          ? ['-c', `from ${module} import ${script}; ${script}()`]
          : root === folderOf(main)
            ? [wayFrom(folder, main)]
            : ['-m', module]))
    const own = manifests.filter(file => above.includes(folderOf(file)))
    const isUsual = /^(?:__main__|main|app|run|server)$/.test(posix.parse(main).name)
    const home = join(checkout.root, folderOf(main)).replace(/(?:[\\/](?:src|app))+$/, '')
    return {
      name: nameOf(isUsual ? posix.basename(home) : posix.parse(main).name, ''),
      language: 'python',
      folder,
      main,
      files: [...new Set(files)],
      manifest: own.flatMap(file => packages.get(file)!.dependencies).join('\n'),
      command: [interpreterOf(checkout, folder, above), ...args],
      ...(root !== folder && args[0]!.startsWith('-') && { env: { PYTHONPATH: wayFrom(folder, root) } }),
      build: installOf(checkout, folder),
      // Packages may be installed anywhere, so only starting the program shows that a package is missing.
      isBuilt: true,
      isConsumer: all.callsOf(...CONSUMER_APIS.python).length > 0,
      project,
    }
  })
}

/** @returns the arguments that run the application in its server, or undefined if the program starts by itself */
function serverArguments(
  source: SourceFile,
  module: string,
  all: ProgramCode,
  isStarted: boolean,
): readonly string[] | undefined {
  const { name, kind } = applicationIn(source) ?? {}
  const runsServer = source.imports.some(one => one.module === 'uvicorn')
  if (kind === 'Faust') return ['-m', 'faust', '-A', `${module}:${name}`, '--datadir={disk}', 'worker', '--without-web']
  if (kind === 'FastStream' && !isStarted) return ['-m', 'faststream', 'run', `${module}:${name}`]
  // `uvicorn.run` usually has a fixed port, which only one instance could bind.
  if (name !== undefined && all.callsOf('FastAPI', 'Starlette').length > 0 && (!isStarted || runsServer))
    return ['-m', 'uvicorn', `${module}:${name}`, '--port', '{port}']
  return undefined
}

function reachedFrom(project: Project, sources: ReadonlySet<string>, main: string, root: string): string[] {
  const reached = new Set([main])
  for (const file of reached)
    for (const { module: from, names } of sourceOf(project, file).imports) {
      const dots = from.length - from.replace(/^\.+/, '').length
      const start = dots === 0 ? root : posix.join(folderOf(file), '../'.repeat(dots - 1))
      for (const module of ['', ...names]) {
        const path = posix.join(start, '.', ...`${from}.${module}`.split('.'))
        for (const one of [`${path}.py`, posix.join(path, '__init__.py')]) if (sources.has(one)) reached.add(one)
      }
    }
  return [...reached]
}

function interpreterOf(checkout: Checkout, folder: string, above: readonly string[]): string {
  const environment = above.flatMap(one => listed(checkout, one)).find(one => exists(checkout, one, 'pyvenv.cfg'))
  return environment === undefined ? 'python3' : `${wayFrom(folder, environment)}/bin/python`
}

/** A placeholder in the install command of a project that does not list its packages. */
export const UNKNOWN_PACKAGES = 'PACKAGES'

function installOf(checkout: Checkout, folder: string): BuildCommand {
  const has = (name: string): boolean => exists(checkout, folder, name)
  if (has('uv.lock')) return { tool: 'uv', command: 'uv sync', folder }
  if (has('poetry.lock'))
    return { tool: 'poetry', command: 'POETRY_VIRTUALENVS_IN_PROJECT=true poetry install', folder }
  if (has('Pipfile')) return { tool: 'pipenv', command: 'PIPENV_VENV_IN_PROJECT=1 pipenv install', folder }
  const what = has('requirements.txt')
    ? '-r requirements.txt'
    : has('pyproject.toml') || has('setup.py')
      ? '.'
      : UNKNOWN_PACKAGES
  return { tool: 'pip', command: `python3 -m venv .venv && .venv/bin/pip install ${what}`, folder }
}
