/** Finds the programs of Python projects: scripts, modules, applications of a server, and Django's commands. */
import { join, posix } from 'node:path'
import type { Project } from '../project.ts'
import { nameOf } from '../survey.ts'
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
import { codeIn, codeOf } from './source-text.ts'

const MANIFEST = /(?:^|\/)(?:requirements[\w.-]*\.txt|pyproject\.toml|Pipfile|setup\.py|manage\.py)$/
const CLIENT = /^\s*(?:from|import)\s+(?:\w*kafka\w*|faust|faststream|quixstreams|kstreams|bytewax)\b/m
const CONSUMES =
  /(?:\b|AIOKafka|Kafka|Deserializing|Avro)Consumer\(|\.subscriber\(|\.agent\(|\.dataframe\(|\.consumes\(|KafkaSource/
const IMPORT = /^[ \t]*(?:from\s+([\w.]+)\s+import\s+(\([^)]*\)|.*)|import\s+(.*))/gm
const GUARDED = /^if\s+__name__\s*==/m
/** A statement that does the work of a script without a guard. */
const RUNS = /^(?:while\b|for\s|try:|with\s|asyncio\.run\(|\w*(?:main|run|start|consum)\w*\(|\w+\.(?:run|start)\w*\()/m
const APPLICATION =
  /^(\w+)(?:\s*:\s*\w+)?\s*=\s*(?:\w+\.)?(FastAPI|Starlette|FastStream|Faust|(?<=faust\.)App|create_app\w*)\(/m

export function findPythonPrograms(checkout: Checkout): readonly FoundCommand[] {
  const { project } = checkout
  const sources = new Set(filesIn(project, '', /\.py$/))
  if (![...sources].some(file => CLIENT.test(project.text(file) ?? ''))) return []
  const manifests = project.files.filter(file => MANIFEST.test(file))
  return [...sources].flatMap((main): FoundCommand | [] => {
    const code = codeOf(project, main)
    const isOfDjango = /(?:^|\/)management\/commands\/[a-z]\w*\.py$/.test(main)
    const scripts = manifests.map(file => project.text(file)).join('\n')
    const script = new RegExp(String.raw`["'][\w.]*\b${posix.parse(main).name.replace(/\W/g, '.')}:(\w+)["']`).exec(
      scripts,
    )?.[1]
    const isStarted = GUARDED.test(code) || RUNS.test(code) || main.endsWith('__main__.py')
    if (!isOfDjango && !isStarted && !APPLICATION.test(code) && script === undefined) return []
    const above = upFrom(folderOf(main))
    const folder = above.find(one => manifests.some(file => folderOf(file) === one)) ?? ''
    // Imports begin at the folder from which most of them are found.
    const [{ root, files }] = above
      .map(one => ({ root: one, files: reachedFrom(project, sources, main, one) }))
      .filter((one, at) => at > 0 || !/^\s*from\s+\./m.test(code) || one.root === '')
      .sort((a, b) => b.files.length - a.files.length) as [{ root: string; files: string[] }]
    if (isOfDjango) files.push(...filesIn(project, folder, /(?:settings|models)(?:\/\w+)?\.py$/))
    const all = codeIn(project, files)
    if (!CLIENT.test(all)) return []
    const module = wayFrom(root, main)
      .replace(/(?:\/__(?:main|init)__)?\.py$/, '')
      .replaceAll('/', '.')
    const isScript = root === folderOf(main)
    const ofServer = serverArguments(code, module, all, isStarted)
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
          : isScript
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
      manifest: own.map(file => project.text(file)).join('\n'),
      command: [interpreterOf(checkout, folder, above), ...args],
      ...(root !== folder && args[0]!.startsWith('-') && { env: { PYTHONPATH: wayFrom(folder, root) } }),
      build: installOf(checkout, folder),
      // Packages may be installed anywhere, so only a start shows that one is missing.
      isBuilt: true,
      isConsumer: CONSUMES.test(all),
      project,
    }
  })
}

/** @returns undefined for a program that starts by itself */
function serverArguments(code: string, module: string, all: string, isStarted: boolean): readonly string[] | undefined {
  const [, name, kind = ''] = APPLICATION.exec(code) ?? []
  if (kind === 'App' || kind === 'Faust')
    return ['-m', 'faust', '-A', module, 'worker', '--without-web', '--datadir={disk}']
  if (kind === 'FastStream' && !isStarted) return ['-m', 'faststream', 'run', `${module}:${name}`]
  // `uvicorn.run` mostly has a fixed port, which only one instance would get.
  if (name !== undefined && /\b(?:FastAPI|Starlette)\(/.test(all) && (!isStarted || code.includes('uvicorn')))
    return ['-m', 'uvicorn', `${module}:${name}`, '--port', '{port}']
  return undefined
}

function reachedFrom(project: Project, sources: ReadonlySet<string>, main: string, root: string): string[] {
  const reached = new Set([main])
  for (const file of reached)
    for (const [, from, names, plain] of codeOf(project, file).matchAll(IMPORT)) {
      const modules = from === undefined ? plain!.match(/[\w.]+/g) : ['', ...(names!.match(/\w+/g) ?? [])]
      const dots = /^\.*/.exec(from ?? '')![0].length
      const start = dots === 0 ? root : posix.join(folderOf(file), '../'.repeat(dots - 1))
      for (const module of modules ?? []) {
        const path = posix.join(start, '.', ...`${from ?? ''}.${module}`.split('.'))
        for (const one of [`${path}.py`, posix.join(path, '__init__.py')]) if (sources.has(one)) reached.add(one)
      }
    }
  return [...reached]
}

function interpreterOf(checkout: Checkout, folder: string, above: readonly string[]): string {
  const environment = above.flatMap(one => listed(checkout, one)).find(one => exists(checkout, one, 'pyvenv.cfg'))
  return environment === undefined ? 'python3' : `${wayFrom(folder, environment)}/bin/python`
}

/** Stands in a command for the packages of a project that lists none. */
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
