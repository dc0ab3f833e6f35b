/** `trial snapshot`: writes what a running cluster says about itself into a file for `trial guarantees`. */
import type { Command } from 'commander'
import { clusterAccess } from '../../backend/running/client-settings.ts'
import { RunningCluster } from '../../backend/running/running-cluster.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { count } from '../../base/text/words.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { checkWritable, isSameFile, writeWhole } from '../../base/files/write-file.ts'
import { someNames } from '../../formats/cluster/describe-output.ts'
import { snapshotText } from '../../formats/cluster/snapshot-file.ts'
import { describeLaggingVoters } from '../../formats/cluster/voter-lags.ts'
import { takeSnapshot } from '../../campaign/subjects/cluster-config/snapshot/take-snapshot.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { checkFlags, NO_CONFIG } from '../given-flags.ts'
import type { CliOutput } from '../output.ts'

interface SnapshotFlags extends CommonFlags {
  readonly bootstrapServer?: string
  readonly commandConfig?: string
  readonly out?: string
}

const example = (): string => trialCommand('snapshot', '--bootstrap-server', 'localhost:9092', '--out', 'cluster.json')

export function defineSnapshot(command: Command): void {
  command
    .option('--bootstrap-server <HOST:PORT>', 'one broker, or several with commas between them')
    .option('--command-config <FILE>', "properties for TLS and SASL, as for Kafka's tools")
    .option('--out <FILE>', 'the file to write')
    .addHelpText('after', `\nIt sends only requests that read.\nExample: ${example()}\n`)
    .action((flags: SnapshotFlags) =>
      runAction(flags, output => {
        checkFlags(command, output, [NO_CONFIG])
        return snapshot(flags, output)
      }),
    )
}

async function snapshot({ bootstrapServer, commandConfig, out }: SnapshotFlags, output: CliOutput): Promise<ExitCode> {
  if (bootstrapServer === undefined || out === undefined)
    throw new TrialError('usage', 'a snapshot needs --bootstrap-server and --out', `for example: ${example()}`)
  const access = clusterAccess(bootstrapServer, commandConfig)
  if (access.files?.some(file => isSameFile(file, out)))
    throw new TrialError('usage', `--out would replace '${out}', which is needed to connect`, 'name another file')
  checkWritable(out)
  for (const warning of access.warnings ?? []) output.warn(`warning: ${warning}`)
  const cluster = new RunningCluster(access)
  const missing = new Map<string, string[]>()
  const taken = await takeSnapshot(cluster, (what, why) => {
    if (missing.get(why)?.push(what) === undefined) missing.set(why, [what])
  }).finally(() => cluster.close())
  writeWhole(out, snapshotText(taken))
  output.note(`${count(taken.brokers.length, 'broker')} and ${count(taken.topics.length, 'topic')} written to ${out}`)
  for (const [why, what] of missing) output.warn(`warning: the snapshot lacks ${someNames(what)}: ${why}`)
  const lagging = describeLaggingVoters(taken)
  if (lagging !== undefined) output.warn(`warning: ${lagging}`)
  output.note(`next: ${trialCommand('guarantees', out)}`)
  return ExitCode.Valid
}
