/** Makes the GitHub Actions workflow that `trial init` writes. The workflow builds the project and runs its trials. */
import { posix } from 'node:path'
import { Document } from 'yaml'
import { findCommands } from '../command/find-commands.ts'
import type { Checkout } from '../command/found-command.ts'
import { isBelow, readJson } from '../project/project.ts'
import { buildSteps } from './build-steps.ts'
import { globalSetup, PACKAGE_FILE, projectSetup } from './node-steps.ts'
import { runIn, type WorkflowStep } from './workflow-step.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { UNKNOWN_PACKAGES } from '../command/find-python.ts'

/** A service of the config file that has a `command`. */
interface ConfiguredCommand {
  readonly name: string
  /** The folder in which the command starts, relative to the repository. */
  readonly folder: string
  readonly executable: string
}

export interface WorkflowRequest {
  /** Where `trial run` starts, relative to the repository. */
  readonly here: string
  /** The value of `--config`. */
  readonly config: string | undefined
  readonly commands: readonly ConfiguredCommand[]
  /** Folders of simulated services whose `entry` is the output of a build. */
  readonly built?: readonly string[]
  /** True if the project itself depends on Kafka Trial. */
  readonly hasPackage: boolean
  /** The packages that must be installed beside a global Kafka Trial. */
  readonly packages: readonly string[]
  /** PGlite's package and version, if a service runs on it. */
  readonly pglite?: string | undefined
  /** A simulated service can load a client that wraps librdkafka. */
  readonly usesLibrdkafka?: boolean
}

const REPORTERS = 'pretty,github,junit=reports/results.xml,html=reports/index.html'
/** The recording of a `command`, finished or not. Its records and statements are not masked. */
const RECORDINGS = 'session.jsonl*'
const SEED = "${{ github.event_name == 'schedule' && github.run_id || 'fixed' }}"
/** There is no `--time`, which could end a job before its required runs. Only the night searches for risks. */
const EXTENT = "${{ github.event_name != 'schedule' && '--no-risks' || '' }}"
const NAMESPACES: WorkflowStep = {
  name: 'Allow the network namespaces that isolate the service',
  run: 'sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0',
}

const initdbCache = (pglite: string): WorkflowStep => ({
  name: "Cache the result of PostgreSQL's initdb",
  uses: 'actions/cache@v5',
  with: { path: '~/.cache/kafka-trial/postgres-*', key: `kafka-trial-${posix.basename(pglite)}` },
})

/** The key follows the lock files, because a new release of a client or of Kafka Trial may need a new module. */
const LIBRDKAFKA_CACHE: WorkflowStep = {
  name: 'Cache the build of librdkafka',
  uses: 'actions/cache@v5',
  with: {
    path: '~/.cache/kafka-trial/librdkafka',
    key: "kafka-trial-librdkafka-${{ hashFiles('**/package-lock.json', '**/pnpm-lock.yaml', '**/yarn.lock') }}",
    'restore-keys': 'kafka-trial-librdkafka-',
  },
}

/** @returns the text of the file, and a sentence for each thing that the user must add */
export function workflowOf(checkout: Checkout, request: WorkflowRequest): { text: string; missing: string[] } {
  const { here, config, commands, hasPackage } = request
  const missing: string[] = []
  const programs = commands.length === 0 ? [] : findCommands(checkout)
  const builds = commands.flatMap(({ name, folder, executable }) => {
    if (executable === 'node') return nodeBuild(checkout, folder)
    const near = programs.filter(one => isBelow(folder, one.folder))
    const found = near.find(one => one.name === name) ?? near[0]
    const program = found?.build.command.endsWith(` ${UNKNOWN_PACKAGES}`) ? undefined : found
    if (program === undefined) missing.push(`add the steps that build ${name}`)
    const path =
      program && executable.includes('/') && program.folder !== folder
        ? `./${posix.relative(`/${program.folder}`, posix.resolve('/', folder, executable))}`
        : executable
    return program === undefined ? [] : buildSteps(checkout, program, path)
  })
  builds.push(...(request.built ?? []).flatMap(folder => nodeBuild(checkout, folder)))
  const isGlobal = !hasPackage && commands.length > 0 && commands.every(({ executable }) => executable !== 'node')
  if (isGlobal) missing.push(`commit the package file of Kafka Trial, which \`npm pack\` makes, as ${PACKAGE_FILE}`)
  const node = isGlobal ? globalSetup(request.packages) : projectSetup(checkout, here)
  const flags = `${config === undefined ? '' : `--config ${shellWord(config)} `}--reporter ${REPORTERS}`
  const reports = posix.join(here, 'reports')
  const steps: readonly WorkflowStep[] = [
    { uses: 'actions/checkout@v5' },
    ...node.steps,
    // Several services may come from one build.
    ...new Map(builds.map(step => [JSON.stringify(step), step])).values(),
    ...(commands.length === 0 ? [] : [NAMESPACES]),
    ...(request.pglite === undefined ? [] : [initdbCache(request.pglite)]),
    ...(request.usesLibrdkafka === true ? [LIBRDKAFKA_CACHE] : []),
    { ...runIn(here, `${node.trial} run ${flags} ${EXTENT}`), env: { TRIAL_SEED: SEED } },
    {
      uses: 'actions/upload-artifact@v6',
      if: 'always()',
      with: { name: 'kafka-trial', path: `${reports}\n!${reports}/**/${RECORDINGS}\n` },
    },
  ]
  return { text: textOf(steps), missing }
}

function nodeBuild({ project }: Checkout, folder: string): readonly WorkflowStep[] {
  const scripts = readJson(project, posix.join(folder, 'package.json'))?.['scripts']
  return 'build' in Object(scripts) ? [runIn(folder, 'npm run build')] : []
}

function textOf(steps: readonly WorkflowStep[]): string {
  const document = new Document({
    name: 'Kafka Trial',
    on: { push: { branches: ['main', 'master'] }, pull_request: null, schedule: [{ cron: '0 3 * * *' }] },
    jobs: { trial: { 'runs-on': 'ubuntu-latest', steps } },
  })
  const variables = document.getIn(['jobs', 'trial', 'steps', steps.findIndex(({ env }) => env !== undefined), 'env'])
  Object.assign(variables as object, {
    commentBefore: ' Pull requests and pushes keep their seed. Each night takes a new one.',
  })
  return document.toString({ lineWidth: 0, nullStr: '', singleQuote: true })
}
