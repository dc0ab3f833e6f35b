/** Runs batches of trials with one build, warm or from a cold `trial run`, and counts detections and processor time. */
import { type ChildProcess, fork, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { programFile } from '../../src/base/package-folder.ts'
import { ExitCode } from '../../src/base/exit-code.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import type { TrialSummary } from '../../src/campaign/subjects/trial-summary.ts'
import { FIRST_BUILD } from '../../src/stored/migrations/plan-1.ts'
import { REPORTING_TIME, sumOf } from './processor-time.ts'
import type { Batch, ColdBatch, Tallies, TimedTrial, TrialRequest } from './trial-process.ts'

const WARM_UP_TRIALS = 100

export class MeasuredBuild {
  readonly name: string
  readonly id: string
  private readonly folder: string
  private child: ChildProcess | undefined
  private isWarm = false

  constructor(name: string, folder: string) {
    this.name = name
    this.folder = folder
    this.id = (JSON.parse(readFileSync(join(folder, 'dist/build-id.json'), 'utf8')) as { id: string }).id
  }

  async warm(batch: Batch): Promise<Tallies> {
    if (!this.isWarm) await this.ask({ batch: { ...batch, baseSeed: 'warm-up', trials: WARM_UP_TRIALS } })
    this.isWarm = true
    return this.ask({ batch })
  }

  cold(batch: ColdBatch): Promise<Tallies> {
    return this.ask({ batch, ran: this.runCommand(batch) })
  }

  close(): void {
    if (this.child?.connected === true) this.child.disconnect()
  }

  /** Divides the processor time of the whole command among its trials, in proportion to their wall time. */
  private runCommand({ baseSeed, defect, trials, jobs }: ColdBatch): TimedTrial[] {
    const command = [
      `run ${DEFAULT_GENERATE_OPTIONS.workload} --defect ${defect} --seed ${baseSeed} --seeds ${trials} --jobs ${jobs}`,
      '--checkers black-box --no-shrink --progress none --unknown ignore --reporter jsonl=trials.jsonl',
      this.id === FIRST_BUILD ? '--report never' : '--no-report',
    ].join(' ')
    const cwd = mkdtempSync(join(tmpdir(), 'trial-detect-'))
    try {
      const { status, stderr, output } = spawnSync(
        process.execPath,
        [REPORTING_TIME, join(this.folder, 'dist/src/cli/main.js'), ...command.split(' ')],
        { cwd, encoding: 'utf8', stdio: ['ignore', 'ignore', 'pipe', 'pipe'] },
      )
      const seconds = Number(output[3])
      if ((status !== ExitCode.Valid && status !== ExitCode.Invalid) || !(seconds > 0))
        throw new Error(`\`trial ${command}\` of ${this.name} ended with code ${status}:\n${stderr}`)
      const lines = readFileSync(join(cwd, 'trials.jsonl'), 'utf8').trim().split('\n')
      const ran = lines.map(line => JSON.parse(line) as TrialSummary)
      const share = seconds / sumOf(ran.map(({ wallMs }) => wallMs))
      return ran.map(({ index, seed, verdict, wallMs }) => ({ index, seed, verdict, seconds: wallMs * share }))
    } finally {
      rmSync(cwd, { recursive: true, force: true })
    }
  }

  private async ask(request: TrialRequest): Promise<Tallies> {
    if (this.child === undefined) {
      this.child = fork(programFile('bench/detect/trial-process.js'), [this.folder])
      await this.reply(this.child)
    }
    this.child.send(request)
    return (await this.reply(this.child)) as Tallies
  }

  private reply(child: ChildProcess): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const ended = (): void => reject(new Error(`the process for trials of ${this.name} has ended`))
      child.once('exit', ended).once('message', message => {
        child.off('exit', ended)
        resolve(message)
      })
    })
  }
}
