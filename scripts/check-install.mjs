/**
 * `npm run test:e2e -- install`: checks that the package works after installation. Takes clean clones of a commit and
 * installs them into empty projects by git URL, as a package file and by link. The projects then use the commands, a
 * config with its own workload, a test suite and the types. A git URL must give the same files as the package file, so
 * only its commands and the example are run.
 *
 *   npm run test:e2e -- install [--commit REV]     default: HEAD
 */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { Command } from 'commander'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const { commit } = new Command('check-install')
  .description('does the package work where it is installed?')
  .option('--commit <REV>', 'what to install', 'HEAD')
  .parse()
  .opts()

/**
 * Versions of TypeScript that must accept the types. The newest version no longer supports `moduleResolution: node10`.
 */
const COMPILERS = { oldest: '5.0', newest: '7' }
const TOOLS = [
  ...Object.entries(COMPILERS).map(([age, version]) => `typescript-${age}@npm:typescript@${version}`),
  '@types/node@20',
  'vitest@4',
]
const LINTERS = ['publint@0.3.25', '@arethetypeswrong/cli@0.18.5']
const { devDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const EXAMPLE_PACKAGES = ['kafkajs', 'pg', 'kafka-trial-pglite'].map(name => `${name}@${devDependencies[name]}`)
/** `moduleResolution` -> `module` */
const MODULES = { nodenext: 'nodenext', node16: 'node16', bundler: 'esnext', node10: 'esnext' }
const LONGEST_COMMAND_MS = 600_000
const MAX_UNPACKED_BYTES = 15_000_000

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-install-'))
// npm starts this check and describes that start in environment variables. They would mislead npm in other folders.
const ABOUT_THIS_SCRIPT = /^npm_(command|config_local_prefix|execpath|lifecycle_.*|package_.*)$|^INIT_CWD$/
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !ABOUT_THIS_SCRIPT.test(name)))
// `npm link` registers packages in the temporary folder only.
env.npm_config_prefix = join(folder, 'global')

let passed = 0
let failed = 0

/** Runs one part of the check and prints its duration. @returns undefined when it failed */
async function part(name, action) {
  const start = performance.now()
  const took = () => `${((performance.now() - start) / 1000).toFixed(1).padStart(6)} s`
  try {
    const result = (await action()) ?? true
    passed++
    console.log(`ok     ${took()}  ${name}`)
    return result
  } catch (error) {
    failed++
    console.log(`FAILED ${took()}  ${name}\n${error.message.trim().replace(/^/gm, '    ')}`)
    return undefined
  }
}

const execute = promisify(execFile)

/** @returns the output of the command @throws Error with the end of the output */
async function run(cwd, command, ...args) {
  try {
    const options = { cwd, env, timeout: LONGEST_COMMAND_MS, maxBuffer: 1 << 28, shell: process.platform === 'win32' }
    const running = execute(command, args, options)
    running.child.stdin.end()
    return (await running).stdout.trim()
  } catch (error) {
    const output = `${error.stdout ?? ''}${error.stderr ?? ''}`.trim().split('\n').slice(-15).join('\n')
    throw new Error(`${command} ${args.join(' ')}\n${output || error.message}`, { cause: error })
  }
}

function expect(condition, problem) {
  if (!condition) throw new Error(problem)
}

/** Creates an empty project and installs the given packages, compilers and a test runner with npm. */
async function project(name, ...install) {
  const path = join(folder, name)
  mkdirSync(path)
  writeFileSync(join(path, 'package.json'), JSON.stringify({ name, private: true, type: 'module' }))
  await run(path, 'npm', 'install', ...install, ...TOOLS)
  return path
}

/** Checks that the package holds every file that it names, no files that only its developers need, and is small. */
function checkContents(path) {
  const root = join(path, 'node_modules/kafka-trial')
  const { bin, main, types, exports, typesVersions } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const valuesOf = value => (typeof value === 'object' ? Object.values(value).flatMap(valuesOf) : [value])
  const named = valuesOf([bin, main ?? [], types ?? [], exports, typesVersions ?? []])
  const files = readdirSync(root, { recursive: true })
    .map(file => file.replaceAll('\\', '/'))
    .filter(file => !file.startsWith('node_modules/'))
  /** Paths that match in files with this ending; each is relative to the file that names it. */
  const namedIn = (ending, pattern) =>
    files
      .filter(file => file.endsWith(ending))
      .flatMap(file =>
        [...readFileSync(join(root, file), 'utf8').matchAll(pattern)].map(([, path]) => join(dirname(file), path)),
      )
  const links = namedIn('README.md', /\]\((?!https?:|#)([^)#\s]+)/g)
  const maps = namedIn('.js', /^\/\/# sourceMappingURL=(?!data:)(.+)$/gm)
  const missing = [...named, ...links, ...maps].filter(file => !existsSync(join(root, file)))
  expect(missing.length === 0, `${missing.length} files are missing: ${missing.slice(0, 10).join(', ')}`)
  const needless = files.filter(file =>
    /^(dist\/)?(test|bench|scripts|\.build)(\/|$)|^(?!examples\/).*\.test\.|tsbuildinfo/.test(file),
  )
  expect(needless.length === 0, `needless: ${needless.slice(0, 10).join(', ')}`)
  const sizes = files.map(file => statSync(join(root, file))).flatMap(entry => (entry.isFile() ? [entry.size] : []))
  const bytes = sizes.reduce((sum, size) => sum + size, 0)
  console.log(`The package unpacks to ${bytes} bytes in ${sizes.length} files.`)
  expect(bytes <= MAX_UNPACKED_BYTES, `the package is larger than ${MAX_UNPACKED_BYTES} bytes`)
}

/**
 * Runs a command of the package. Fails if the package lacks it, because npx would then search the registry and might
 * run another package.
 */
function npx(path, command, ...args) {
  expect(existsSync(join(path, 'node_modules/.bin', command)), `the package has no command '${command}'`)
  return run(path, 'npx', '--no', '--', command, ...args)
}

function checkTypes(name, path, age, resolutions) {
  return part(`${name}: types for ${resolutions.join(', ')}, TypeScript ${COMPILERS[age]}`, async () => {
    for (const resolution of resolutions) {
      const flags = ['--noEmit', '--strict', '--skipLibCheck', 'false', '--target', 'es2022', '--lib', 'es2022']
      const modules = ['--module', MODULES[resolution], '--moduleResolution', resolution]
      await run(path, process.execPath, `node_modules/typescript-${age}/bin/tsc`, ...flags, ...modules, 'program.ts')
    }
  })
}

async function explore(path, workload) {
  const printed = await npx(path, 'trial', 'run', workload, '--seeds', '3', '--seed', 'install')
  expect(/^3 trials: /m.test(printed), printed)
}

/** Calls both commands of the package. */
async function call(name, path) {
  await part(`${name}: npx trial run`, () => explore(path, 'produce-consume'))
  await part(`${name}: npx kafka-trial --version`, async () => {
    const printed = await npx(path, 'kafka-trial', '--version')
    const { version } = JSON.parse(readFileSync(join(path, 'node_modules/kafka-trial/package.json'), 'utf8'))
    expect(printed === version, printed)
  })
}

/** Takes the package's own copy of examples/billing from `trial init` to the failure that it is meant to show. */
function runExample(name, path) {
  return part(`${name}: finds the bug of examples/billing`, async () => {
    const [root, copy] = [join(path, 'node_modules/kafka-trial'), join(path, 'billing')]
    cpSync(join(root, 'examples/billing'), copy, { recursive: true })
    const trial = (...args) => run(copy, process.execPath, join(root, 'bin/trial.js'), ...args)
    await trial('init')
    const search = ['--seed', '1', '--jobs', '1', '--seeds', '500', '--until-failure', '--no-shrink']
    const result = await trial('run', ...search).catch(error => error)
    // A crash of Node has exit code 1 too, but prints no replay command.
    expect(result.cause?.code === 1 && result.cause.stdout.includes(' replay '), String(result))
  })
}

/** Uses the package like a new user. */
async function use(name, path) {
  cpSync(join(ROOT, 'scripts/user-project'), path, { recursive: true })
  cpSync(join(ROOT, 'examples/trial.config.ts'), join(path, 'trial.config.ts'))

  await call(name, path)
  await part(`${name}: a workload of trial.config.ts`, () => explore(path, 'orders-to-database'))
  await part(`${name}: a test suite with kafka-trial/vitest`, () => run(path, 'npx', '--no', '--', 'vitest', 'run'))
  await part(`${name}: require() and import() from CommonJS`, () => run(path, process.execPath, 'common.cjs'))
  await checkTypes(name, path, 'newest', ['nodenext', 'node16', 'bundler'])
  await checkTypes(name, path, 'oldest', ['node10'])
}

async function installFromGit(origin, sha) {
  // From npm 12 on, installing from git needs a flag.
  const allowed = Number.parseInt(await run(folder, 'npm', '--version'), 10) >= 12 ? ['--allow-git=root'] : []
  const url = `git+${pathToFileURL(origin).href}#${sha}`
  const path = await part('git URL: npm install', () => project('from-git', ...allowed, url, ...EXAMPLE_PACKAGES))
  if (path === undefined) return undefined
  await call('git URL', path)
  await runExample('git URL', path)
  return path
}

/** Hashes of all installed files, of the package and of what it depends on, by path. */
function installedFiles(path) {
  const root = join(path, 'node_modules')
  return new Map(
    readdirSync(root, { recursive: true, withFileTypes: true })
      .filter(entry => entry.isFile())
      .map(entry => relative(root, join(entry.parentPath, entry.name)))
      // npm and vitest keep notes in hidden files and folders.
      .filter(file => !file.startsWith('.'))
      .map(file => [
        file,
        createHash('sha256')
          .update(readFileSync(join(root, file)))
          .digest('hex'),
      ]),
  )
}

/** The same files work in the same way, so the package of one of the two projects need not be used again. */
function checkSameFiles(one, other) {
  const [here, there] = [installedFiles(one), installedFiles(other)]
  const differing = [...new Set([...here.keys(), ...there.keys()])].filter(file => here.get(file) !== there.get(file))
  expect(here.has(join('kafka-trial', 'package.json')), 'the package is not there')
  expect(differing.length === 0, `${differing.length} files differ: ${differing.slice(0, 10).join(', ')}`)
}

/** The linters get a folder of their own, because the files of the projects are compared. */
async function lintPackage(packed) {
  const path = join(folder, 'linters')
  await run(folder, 'npm', 'install', '--prefix', path, ...LINTERS)
  await npx(path, 'publint', 'run', packed, '--strict')
  await npx(path, 'attw', packed)
}

async function installFromClone(origin) {
  const pack = async () => join(origin, await run(origin, 'npm', 'pack', '--silent'))
  const packed = await part('package file: npm pack', pack)
  const path =
    packed && (await part('package file: npm install', () => project('from-file', packed, ...EXAMPLE_PACKAGES)))
  if (path !== undefined) {
    await part('package file: holds what it names and nothing else', () => checkContents(path))
    await part('package file: publint and @arethetypeswrong/cli', () => lintPackage(packed))
    await runExample('package file', path)
    await use('package file', path)
    await checkTypes('package file', path, 'oldest', ['nodenext', 'node16', 'bundler'])
  }

  const linked = await part('link: npm link', async () => {
    await run(origin, 'npm', 'link')
    const linking = await project('linked')
    await run(linking, 'npm', 'link', 'kafka-trial')
    return linking
  })
  if (linked !== undefined) await use('link', linked)
  return path
}

try {
  const sha = await run(ROOT, 'git', 'rev-parse', '--verify', `${commit}^{commit}`)
  const origin = join(folder, 'origin')
  await run(folder, 'git', 'clone', '--quiet', '--no-checkout', ROOT, origin)
  await run(origin, 'git', 'checkout', '--quiet', '--detach', sha)
  const [fromGit, fromFile] = await Promise.all([installFromGit(origin, sha), installFromClone(origin)])
  if (fromGit !== undefined && fromFile !== undefined)
    await part('git URL: the same files as from the package file', () => checkSameFiles(fromGit, fromFile))
} finally {
  rmSync(folder, { recursive: true, force: true })
}
console.log(`${passed} parts passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
