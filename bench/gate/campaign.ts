/** Runs the campaign of one program as the generated workflow runs a pull request. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { withImports } from '../../src/base/files/imported-files.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { REPORTING_TIME } from '../detect/processor-time.ts'
import { FOLDER, isCorrect, optionsOf, PLAIN, type Program } from './program.ts'

/** What the workflow gives a pull request. */
export const PULL_REQUEST = { flag: '--no-risks', seed: 'fixed' }

export interface CampaignResult {
  readonly exitCode: number
  readonly trials: number
  /** Of its failures. */
  readonly anomalies: readonly string[]
  /** Of the whole command, from its start. */
  readonly processorSeconds: number
}

export interface CampaignSettings {
  readonly seed: string
  readonly isPlain: boolean
  /** Is emptied, because a campaign would first replay the failures that it finds there. */
  readonly folder: string
}

/** Changes with the definition and the files of a program, which the id of a build does not cover. */
export function versionOf(program: Program, isPlain: boolean): string {
  const options = 'workload' in program ? { entry: program.file } : optionsOf(program, isPlain)
  const hash = createHash('sha256')
  const files: string[] = []
  const text = JSON.stringify(options, (_, value: unknown) => {
    if (typeof value === 'string' && /^\.\.?[\\/]/.test(value)) files.push(resolve(FOLDER, value))
    return typeof value === 'function' || typeof value === 'bigint' ? String(value) : value
  })
  for (const file of withImports(files, path => !path.startsWith(join(PACKAGE, 'dist'))))
    hash.update(readFileSync(file))
  return hash.update(text).digest('hex').slice(0, 16)
}

export function runProgram(program: Program, { seed, isPlain, folder }: CampaignSettings): CampaignResult {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const json = join(folder, 'campaign.json')
  // The report of an expected failure would take longer than finding it.
  const brief = isCorrect(program) ? '' : ' --no-shrink --no-report'
  const options = `${PULL_REQUEST.flag} --jobs 1 --max-failures 1 --progress none${brief}`.split(' ')
  const files = ['--out', folder, '--reporter', `pretty,json=${json}`]
  const command = ['run', program.name, '--seed', seed, ...options, ...files]
  // A variable such as TRIAL_SEEDS would shorten the campaign.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('TRIAL_'))
  const { status, signal, stdout, stderr, output } = spawnSync(
    process.execPath,
    [REPORTING_TIME, join(PACKAGE, 'dist/src/cli/main.js'), ...command],
    {
      cwd: FOLDER,
      env: { ...Object.fromEntries(inherited), [PLAIN]: isPlain ? '1' : '' },
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    },
  )
  writeFileSync(join(folder, 'output.txt'), stderr + stdout)
  // An interrupted campaign has no result, and must run again.
  if (status === null || status > 128 || !existsSync(json))
    throw new Error(`\`trial ${command.join(' ')}\` ended with ${status ?? signal}:\n${stderr}`)
  const { trials, failures } = JSON.parse(readFileSync(json, 'utf8')) as {
    trials: number
    failures: { anomaly: string }[]
  }
  const anomalies = [...new Set(failures.map(({ anomaly }) => anomaly))]
  return { exitCode: status, trials, anomalies, processorSeconds: Number(output[3]) }
}
