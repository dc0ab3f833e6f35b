/** Runs a campaign of one faulty service with one build, and ends it at the first trial that shows the mistake. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { ExitCode } from '../../src/base/exit-code.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { isEnd, type TrialRecord } from '../../src/campaign/trial-record.ts'
import type { FaultyService } from './faulty-services.ts'
import { REPORTING_TIME } from './processor-time.ts'

export interface ServiceSearch {
  /** The folder of a built Kafka Trial. */
  readonly build: string
  readonly seed: string
  readonly trials: number
  /** Gets a copy of the service, the lines of its trials, and the token of each finding. */
  readonly folder: string
}

export interface ServiceFinding {
  /** Counts from 1. */
  readonly trial: number
  readonly kind: 'failure' | 'risk'
  readonly anomaly: string
  readonly cause: string | undefined
}

export interface ServiceResult {
  readonly found: ServiceFinding | null
  readonly others: readonly ServiceFinding[]
  readonly tried: number
  readonly unknown: number
  /** Of the whole command, from its start. */
  readonly processorSeconds: number
}

const PACKAGES = ['kafka-trial-pglite', 'ioredis', 'kafkajs', 'pg']

/** A copy lets the config import the measured build. */
export function install(service: FaultyService, { build, folder }: Pick<ServiceSearch, 'build' | 'folder'>): void {
  const modules = join(folder, 'node_modules')
  rmSync(folder, { recursive: true, force: true })
  cpSync(service.folder, folder, { recursive: true })
  mkdirSync(modules)
  symlinkSync(build, join(modules, 'kafka-trial'), 'dir')
  for (const name of PACKAGES) symlinkSync(join(PACKAGE, 'node_modules', name), join(modules, name), 'dir')
}

/** Also writes the token of each finding, which holds its plan, to a file. */
function keepFindings({ failure, cause, conditions }: TrialRecord, trial: number, folder: string): ServiceFinding[] {
  const all = [
    ...(failure ? [{ ...failure, kind: 'failure' as const, cause: failure.causes?.[0]?.code ?? cause }] : []),
    ...(conditions?.risks ?? []).map(risk => ({ ...risk, kind: 'risk' as const })),
  ]
  return all.map(one => {
    if (one.token !== null) writeFileSync(join(folder, `${trial}-${one.kind}-${one.anomaly}.token`), `${one.token}\n`)
    return { trial, kind: one.kind, anomaly: one.anomaly, cause: one.cause }
  })
}

export async function searchService(service: FaultyService, search: ServiceSearch): Promise<ServiceResult> {
  const { build, seed, trials, folder } = search
  install(service, search)
  writeFileSync(join(folder, 'trials.jsonl'), '')
  const options = `--seeds ${trials} --max-failures ${trials} --jobs 1 --no-shrink --no-report --progress none`
  const command = ['run', service.name, '--seed', seed, ...options.split(' '), '--reporter', 'jsonl']
  const child = spawn(process.execPath, [REPORTING_TIME, join(build, 'dist/src/cli/main.js'), ...command], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
  const ended = Promise.all([text(child.stderr!), text(child.stdio[3] as Readable), once(child, 'close')])
  const result = { found: null as ServiceFinding | null, others: [] as ServiceFinding[], tried: 0, unknown: 0 }
  for await (const line of createInterface(child.stdout!)) {
    if (result.found !== null) continue
    const record = JSON.parse(line) as TrialRecord
    if (isEnd(record)) continue
    appendFileSync(join(folder, 'trials.jsonl'), `${line}\n`)
    if (record.verdict === 'unknown') result.unknown++
    for (const finding of keepFindings(record, ++result.tried, folder)) {
      if (service.expected.includes(finding.anomaly)) result.found ??= finding
      else result.others.push(finding)
    }
    if (result.found !== null) child.kill('SIGUSR2')
  }
  const [errors, seconds] = await ended
  const verdicts: readonly unknown[] = [ExitCode.Valid, ExitCode.Invalid, ExitCode.Unknown]
  if (result.tried === 0 || seconds === '' || (result.found === null && !verdicts.includes(child.exitCode)))
    throw new Error(`\`trial ${command.join(' ')}\` ended with ${child.exitCode ?? child.signalCode}:\n${errors}`)
  return { ...result, processorSeconds: Number(seconds) }
}
