/** `trial serve [-- command]`: a simulated cluster for real clients, on ports of this machine. */
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT, prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { FAULT_RATES } from '../../plan/generate-options.ts'
import { DRAWN_FAMILIES } from '../../backend/served/drawn-faults.ts'
import { portsFrom } from '../../backend/served/free-ports.ts'
import { servedPlan } from '../../backend/served/served-plan.ts'
import { TrialError } from '../../base/trial-error.ts'
import { planProblem } from '../../stored/plans/plan-problems.ts'
import { clusterBugOption } from '../cluster-bug-option.ts'
import { runAction } from '../command-context.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { metadataOption, metadataSetting } from '../metadata-option.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { openReporters, type ReporterFlags, withReporters } from '../reporters/reporter-option.ts'
import { runSession } from '../serve/run-session.ts'
import { type ServeFlags, serveRequestOf } from '../serve/serve-request.ts'
import { addShortHelp, type ShortHelp } from '../short-help.ts'
import { checkFlags } from '../given-flags.ts'

const SHORT_HELP: ShortHelp = {
  options: [
    '--port',
    ['--topic', 'a topic to begin with, NAME or NAME:PARTITIONS'],
    ['--set', 'a broker setting, such as min.insync.replicas=1'],
    '--brokers',
    '--faults',
    '--fault-rate',
    '--seed',
    '--strict',
  ],
  examples: ['--topic orders:6', '--port 0 -- npm test', '--faults crash,partition --seed 7 -- go test ./...'],
  note: 'The command finds the brokers in KAFKA_BOOTSTRAP_SERVERS.',
}

const DETAILS = `
The command finds the brokers in KAFKA_BOOTSTRAP_SERVERS, and the address for requests in KAFKA_TRIAL_CONTROL:
  curl -X POST "$KAFKA_TRIAL_CONTROL/faults/crash?target=leader&topic=orders&for=5s"

Examples:
  ${trialCommand('serve')}
  ${trialCommand('serve', '--port', '0', '--', 'npm', 'test')}
  ${trialCommand('serve', '--faults', 'crash,partition', '--seed', '7', '--', 'go', 'test', './...')}
  ${trialCommand('serve', '--topic', 'orders:6', '--set', 'min.insync.replicas=1', '--', 'pytest')}

Exit code: that of the command. 1: the command succeeded, but an acknowledged record was lost.
2: no client sent a request. The verdict is about the cluster, not about your service.
`

export function defineServe(command: Command): void {
  const collect = (value: string, earlier: readonly string[]): string[] => [...earlier, value]
  command.registeredArguments[0]!.description =
    'a command to serve, such as a test suite, after --; default: until Ctrl-C'
  command
    .option('--port <PORT>', 'port of the first broker, those of the others follow; 0: free ports', '9092')
    .option(
      '--control-port <PORT>',
      'port for requests of tests, with faults on demand; default: after those of the brokers',
    )
    .addOption(metadataOption())
    .option('--brokers <N>', 'number of brokers', '3')
    .option('--topic <TOPIC>', 'a topic to begin with, NAME or NAME:PARTITIONS; may be repeated', collect, [])
    .option('--set <NAME=VALUE>', 'a broker setting under the name that Kafka gives it; may be repeated', collect, [])
    .option('--user <NAME:PASSWORD>', 'who may log in with SASL; may be repeated; default: everybody', collect, [])
    .option(
      '--faults <LIST>',
      `families of faults that fire all the time: ${DRAWN_FAMILIES.join(',')}, all or none`,
      'none',
    )
    .option('--fault-rate <RATE>', FAULT_RATES.join(', '), 'normal')
    .option('--seed <SEED>', 'seed of the random faults; default: random')
    .option('--beyond-budget', 'let random faults exceed what the configuration survives')
    .option('--strict', 'fail for what the configuration allows, too, such as records lost with acks=1')
    .addOption(clusterBugOption())
    .option('--out <DIR>', 'where the report goes', DEFAULT_OUT)
    .action((words: string[], flags: ServeFlags) => runAction(flags, output => serve(command, words, flags, output)))
  withReporters(command)
  addShortHelp(command, SHORT_HELP, DETAILS)
}

async function serve(
  command: Command,
  words: readonly string[],
  flags: ServeFlags & ReporterFlags,
  output: CliOutput,
): Promise<ExitCode> {
  const { config, file } = await loadWorkloads(flags)
  const metadata = metadataSetting(flags.metadata, config)
  const request = serveRequestOf(words, flags, metadata)
  checkFlags(command, output, [request.faults === undefined && { flags: ['--fault-rate'], why: 'needs --faults' }])
  const plan = servedPlan(request.cluster, Date.now())
  const problem = planProblem(plan)
  if (problem !== undefined) throw new TrialError('usage', `this cluster cannot run: ${problem}`)
  prepareOut(flags.out)
  const reporters = openReporters(flags, output, [file, ...words])
  const { brokers } = request.cluster
  const { port, controlPort: asked } = request
  const ports = await (asked === undefined ? portsFrom(port, brokers + 1) : portsFrom(port, brokers, [asked]))
  const [controlPort] = asked === undefined ? [ports[brokers]] : await portsFrom(asked, 1, ports)
  // Standard output belongs to a reporter or else to the command, because programs may read it.
  if (words.length > 0) output.keepForData()
  const settings = { ...request, port: ports[0]!, controlPort: controlPort!, hasData: reporters.hasData }
  return reporters.deliver(await runSession(settings, plan, output))
}
