/** `trial worker --redis URL`: runs the trials of the campaigns on a Redis until it is stopped. */
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { count } from '../../base/text/words.ts'
import { hashOf } from '../../campaign/fleet/fingerprint.ts'
import { runWorker } from '../../campaign/fleet/fleet-worker.ts'
import { parseRedisUrl, RedisConnection } from '../../campaign/fleet/redis.ts'
import { TrialProcesses } from '../../campaign/fleet/trial-processes.ts'
import { type CommonFlags, packageVersion, runAction } from '../command-context.ts'
import { fingerprintOf } from '../fleet/project-fingerprint.ts'
import { onInterrupt } from '../interrupt.ts'
import { loadWorkloads } from '../load-workloads.ts'
import type { CliOutput } from '../output.ts'
import { jobsOf } from '../../campaign/request/campaign-settings.ts'

interface WorkerFlags extends CommonFlags {
  readonly redis?: string
  readonly jobs?: string
}

export function defineWorker(command: Command): void {
  command
    .option('--redis <URL>', 'Redis or Valkey with the campaigns, as redis://host:port or rediss://; or TRIAL_REDIS')
    .option(
      '--jobs <N>',
      'trials at a time, a number or a percentage of the processors; default: as many as processors and memory allow',
    )
    .addHelpText('after', `\nExample:\n  ${trialCommand('worker', '--redis', 'redis://queue.internal:6379')}\n`)
    .action((flags: WorkerFlags) => runAction(flags, output => work(flags, output)))
}

async function work(flags: WorkerFlags, output: CliOutput): Promise<ExitCode> {
  const { file, config } = await loadWorkloads(flags)
  const url = flags.redis ?? process.env['TRIAL_REDIS'] ?? String(config.run?.['redis'] ?? '')
  if (url === '') throw new TrialError('usage', 'a worker needs a Redis', 'give --redis URL, or set TRIAL_REDIS')
  const address = parseRedisUrl(url, process.env)
  const threads = jobsOf(flags.jobs ?? process.env['TRIAL_JOBS'])
  const workloads = config.workloads ?? []
  const fingerprint = fingerprintOf(file, workloads)
  const staleness = (): string | undefined => {
    try {
      if (hashOf(fingerprintOf(file, workloads)) === hashOf(fingerprint)) return undefined
    } catch {
      // A file has been removed.
    }
    return "the worker's files have changed since it started; restart it"
  }
  const note = (text: string) => output.note(text)
  const warn = (text: string) => output.warn(text)
  const redis = await RedisConnection.open(address, warn)
  const interrupt = onInterrupt(output, 'stopping: handing the running trials back')
  note(`kafka-trial ${packageVersion()}, build ${fingerprint.build}, Node ${process.versions.node}`)
  note(`worker with ${count(threads, 'thread')}, waiting for campaigns on ${address.shown}`)
  try {
    const runner = new TrialProcesses(threads, file)
    await runWorker({ redis, runner, fingerprint, staleness, note, warn }, interrupt.signal)
  } finally {
    interrupt.done()
    redis.close()
  }
  // A signal is how a worker ends, and no failure for its supervisor.
  return ExitCode.Valid
}
