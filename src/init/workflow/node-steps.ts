/**
 * Makes the steps of a GitHub Actions workflow that install Node.js and Kafka Trial with the project's package manager.
 */
import { posix } from 'node:path'
import { type Checkout, exists, upFrom } from '../command/found-command.ts'
import { readJson } from '../project/project.ts'
import { runIn, type WorkflowStep } from './workflow-step.ts'

/**
 * A project without package.json commits Kafka Trial as this file. Installing it by name would fetch whatever a
 * registry has under that name.
 */
export const PACKAGE_FILE = '.github/kafka-trial.tgz'

const LOCK_FILES = [
  ['pnpm', 'pnpm-lock.yaml'],
  ['yarn', 'yarn.lock'],
  ['npm', 'package-lock.json'],
  ['npm', 'npm-shrinkwrap.json'],
] as const

export interface NodeSetup {
  readonly steps: readonly WorkflowStep[]
  /** The command that starts Kafka Trial after these steps. */
  readonly trial: string
}

const setupNode = (inputs: WorkflowStep['with'], file?: string): WorkflowStep => ({
  uses: 'actions/setup-node@v5',
  with: { ...(file === undefined ? { 'node-version': 22 } : { 'node-version-file': file }), ...inputs },
})

/** Finds the nearest file that names the project's version of Node, unless Kafka Trial cannot run on that. */
function versionFileOf(checkout: Checkout, folders: readonly string[]): string | undefined {
  const { project } = checkout
  const versionIn = (path: string): unknown =>
    path.endsWith('.json') ? Object(readJson(project, path)?.['engines']).node : project.text(path)
  const file = folders
    .flatMap(at => ['.nvmrc', '.node-version', 'package.json'].map(name => posix.join(at, name)))
    .find(path => versionIn(path) !== undefined)
  return file !== undefined && isSupported(String(versionIn(file))) ? file : undefined
}

/** Tells whether the newest version in a range is 20.19, 22.12 or newer. Names such as `lts/iron` are not looked up. */
function isSupported(range: string): boolean {
  const [, operator, major, minor] =
    /^(>=?|\^|)\s*[~v]?(\d+)(?:\.(\d+))?\S*$/.exec(range.split('||').at(-1)!.trim()) ?? []
  if (operator?.startsWith('>') === true || Number(major) > 22) return true
  const oldest = { 20: 19, 22: 12 }[Number(major)]
  return oldest !== undefined && (operator === '^' || minor === undefined || Number(minor) >= oldest)
}

/**
 * By default, setup-node asks the package manager in package.json for its cache, and fails if that is not installed.
 */
const NO_CACHE = { 'package-manager-cache': false }

export const globalSetup = (packages: readonly string[]): NodeSetup => ({
  steps: [setupNode(NO_CACHE), { run: ['npm install --global', `./${PACKAGE_FILE}`, ...packages].join(' ') }],
  trial: 'trial',
})

/** @param here the folder of the package, which may be a part of a workspace */
export function projectSetup(checkout: Checkout, here: string): NodeSetup {
  const folders = upFrom(here)
  const node = (inputs: WorkflowStep['with']): WorkflowStep => setupNode(inputs, versionFileOf(checkout, folders))
  const declared = folders
    .map(at => readJson(checkout.project, posix.join(at, 'package.json'))?.['packageManager'])
    .find(value => typeof value === 'string')
  const [named, version] = declared?.split('@') ?? []
  const lock = folders
    .flatMap(folder => LOCK_FILES.map(([manager, name]) => ({ manager, folder, path: posix.join(folder, name) })))
    .find(({ manager, path }) => (named ?? manager) === manager && exists(checkout, path))
  const { manager = named, folder = here } = lock ?? {}
  const cache = lock ? { cache: lock.manager, ...(folder !== '' && { 'cache-dependency-path': lock.path }) } : NO_CACHE
  const install = (frozen: string, free: string): WorkflowStep => runIn(folder, lock ? frozen : free)
  if (manager === 'pnpm') {
    const tool = { run: `npm install --global pnpm@${/^\d[\w.-]*/.exec(version ?? '')?.[0] ?? 10}` }
    return {
      steps: [tool, node(cache), install('pnpm install --frozen-lockfile', 'pnpm install')],
      trial: 'pnpm exec trial',
    }
  }
  if (manager !== 'yarn') return { steps: [node(cache), install('npm ci', 'npm install')], trial: 'npx trial' }
  const isClassic = version?.startsWith('1.') ?? !exists(checkout, folder, '.yarnrc.yml')
  const steps = isClassic
    ? [node(cache), install('yarn install --frozen-lockfile', 'yarn install')]
    : [node(NO_CACHE), { run: 'corepack enable' }, install('yarn install --immutable', 'yarn install --no-immutable')]
  return { steps, trial: 'yarn trial' }
}
