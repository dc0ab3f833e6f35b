/** `trial check HISTORY`: runs checkers over a recorded history, or over the dumps of a pipeline's topics. */
import { type Command, Option } from 'commander'
import { DELIVERY_SEMANTICS, type DeliverySemantics } from '../../../checkers/collections/exactly-once-checker.ts'
import { DEFAULT_MODEL } from '../../../checkers/isolation/consistency-models.ts'
import { VERSION_ORDERS } from '../../../checkers/isolation/register-versions.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { ENGINES, OPTION_RANGES } from '../../../checkers/recorded/check-options.ts'
import { CHECK_DEFAULTS, DEFAULT_CHECKER, settingsOf } from '../../../checkers/recorded/check-settings.ts'
import { checkerNames, selectCheckers } from '../../../checkers/recorded/select-checkers.ts'
import { overriddenFlags, unusedFlags } from '../../../checkers/recorded/unused-flags.ts'
import { TrialError } from '../../base/trial-error.ts'
import { historyPath } from '../../history/history-file.ts'
import { READ_FORMATS, type ReadFormat } from '../../history/history-format.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import type { Outcome } from '../../base/outcome.ts'
import type { CheckRequest, DumpFiles } from '../check/check-request.ts'
import {
  type DumpFlags,
  dumpsCommand,
  dumpsOf,
  fileOf,
  NOT_FOR_DUMPS,
  semanticsOfDumps,
  withDumpFlags,
} from '../check/dump-flags.ts'
import { initialValue } from '../check/initial-value.ts'
import { type KafkaFlags, kafkaOptions, withKafkaFlags } from '../check/kafka-flags.ts'
import { pageOf } from '../check/page-of.ts'
import { outcomeOfCheck, printCheck } from '../check/print-check.ts'
import { runCheck } from '../check/run-check.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { onInterrupt } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { FORMATS } from '../reporters/formats.ts'
import { textReporter } from '../reporters/reporter.ts'
import { openReporters, type ReporterFlags, type Reporters, withReporters } from '../reporters/reporter-option.ts'
import { addShortHelp, type ShortHelp } from '../short-help.ts'
import { amongNames, ValueOption } from '../value-option.ts'
import { duration, oneOf, wholeNumber } from '../suggest.ts'
import { checkFlags, NO_CONFIG } from '../given-flags.ts'

interface CheckFlags extends CommonFlags, DumpFlags, KafkaFlags, ReporterFlags {
  readonly checkers?: string[]
  readonly model?: string
  readonly engine?: string
  readonly initial?: string
  readonly explain?: boolean
  readonly budget?: string
  readonly time?: string
  readonly inputFormat?: string
  readonly independent?: boolean
  readonly anyTimes?: boolean
  readonly linearizable?: boolean
  readonly duplicates?: boolean
  readonly consistencyModel?: string
  readonly versionOrders?: string[]
  readonly semantics: DeliverySemantics
  readonly total?: string
  readonly accounts?: string[]
  readonly negativeBalances?: boolean
}

const SHORT_HELP: ShortHelp = {
  options: [
    ['--checkers', `what to look for, such as list-append or bank; default: ${DEFAULT_CHECKER}`],
    ['--model', 'check linearizability for this data type, such as register, fifo-queue or ./stack.ts'],
    '--consistency-model',
    '--acks',
    '--isolation',
    '--time',
    ['--reporter', 'json, junit, html and others; NAME=PATH writes a file'],
  ],
  examples: [
    'history.jsonl --acks 1',
    'history.edn --model cas-register --reporter html=history.html',
    '--input in.jsonl --output out.jsonl --id value.id',
  ],
}

const EXAMPLES = `
Examples:
  ${trialCommand('check', 'history.edn', '--model', 'cas-register')}       does one order explain it?
  ${trialCommand('check', 'history.edn', '--checkers', 'list-append')}     cycles of transactions, as Elle finds them
  ${trialCommand('check', 'history.jsonl', '--acks', 'all')}               Kafka: loss, duplicates, order (the default checker)
  ${trialCommand('check', 'history.edn', '--checkers', 'bank', '--total', '100', '--reporter', 'html=bank.html')}
  ${dumpsCommand()}

Exit codes: 0 valid, 1 invalid, 2 unknown. Histories are JSON, one object a line or a list of them:
  {"index":0,"time":0,"process":0,"type":"invoke","f":"write","value":1}
or EDN, as Jepsen writes them, also packed with gzip; or a folder such as store/latest. A path of - reads standard input.
`

/** The order of this many operations fits on one screen. */
const SHORT_HISTORY = 20

/** No name of a built-in model has a dot or a slash. */
const MODULE_PATH = /[./\\]/

const REPORTERS = [...FORMATS, textReporter<Outcome & { readonly page: () => string }>('html', ({ page }) => page())]

export function defineCheck(command: Command): void {
  withKafkaFlags(
    withDumpFlags(command)
      .addOption(
        new ValueOption(
          '--checkers <NAME...>',
          `which checkers: ${checkerNames().join(', ')}; default: ${DEFAULT_CHECKER}`,
          amongNames(checkerNames()),
        ),
      )
      .option(
        '--model <NAME>',
        `linearizable: data type (${Object.keys(MODELS).join(', ')}), or a module with your own`,
      )
      .option('--initial <VALUE>', 'linearizable: initial value, such as 0, or x=0,y=0 for several keys')
      .option('--explain', 'print an order that explains every result of a valid history')
      .option('--engine <NAME>', 'linearizable: auto, search or monitor; default: auto')
      .option('--budget <STEPS>', 'limit of search steps; the same limit gives the same verdict on any machine')
      .option('--time <TIME>', 'stop after this time with a partial result, such as 10s')
      .addOption(
        new Option('--input-format <FORMAT>', 'format of the history; default: detected').choices(READ_FORMATS),
      )
      .option(
        '--independent',
        'values are tuples [key, value], checked by key; default: detected, except for your model',
      )
      .option('--no-independent', 'treat [a, b] as one value')
      .option('--any-times', 'allow times that go back, and use the order of the lines')
      .option(
        '--consistency-model <NAME>',
        `list-append, rw-register: required consistency model; default: ${DEFAULT_MODEL}`,
      )
      .addOption(
        new ValueOption(
          '--version-orders <NAME...>',
          `rw-register: assumptions about the order of versions, beyond the model: ${VERSION_ORDERS.join(', ')}`,
          amongNames(VERSION_ORDERS),
        ),
      )
      .option('--linearizable', 'set-full: stale reads are violations')
      .option('--duplicates', 'total-queue: a message may come out more than once')
      .addOption(
        new Option('--semantics <NAME>', 'exactly-once: delivery semantics of the pipeline')
          .default(CHECK_DEFAULTS.semantics)
          .choices(DELIVERY_SEMANTICS),
      )
      .option('--total <N>', 'bank: total of all balances; default: that of a read before the first transfer')
      .option('--accounts <NAME...>', 'bank: names of the accounts; default: the accounts that most reads show')
      .option('--negative-balances', 'bank: accounts may be overdrawn'),
  ).action((_: unknown, flags: CheckFlags) => runAction(flags, output => check(command, flags, output)))
  withReporters(command, REPORTERS)
  addShortHelp(command, SHORT_HELP, EXAMPLES)
}

async function check(command: Command, flags: CheckFlags, output: CliOutput): Promise<ExitCode> {
  const dumps = dumpsOf(command.args, flags)
  const path = dumps?.input.path ?? command.args[0]!
  const files = dumps === undefined ? [historyPath(path)] : [path, dumps.output.path]
  const reporters = openReporters(flags, output, files.map(fileOf), { definitions: REPORTERS })
  const request = requestOf(path, dumps, flags, reporters)
  // Report unknown names before reading the file. Whether its keys are independent (`false`) does not matter for that.
  for (const { make } of selectCheckers(request)) if (request.modelFile === undefined) make(false)
  checkFlags(command, output, [NO_CONFIG, dumps !== undefined && NOT_FOR_DUMPS, ...unusedFlags(request)])
  const timeMs = flags.time === undefined ? undefined : duration('--time', flags.time)
  const interrupt = onInterrupt(output, reporters.hasData ? '' : 'interrupted: the partial result follows')
  try {
    // The start of the process counts towards the time limit, but the check gets at least half of it, even on a busy
    // machine.
    const left = timeMs === undefined ? undefined : Math.max(timeMs / 2, timeMs - performance.now())
    const checked = await runCheck(request, { timeMs: left, interrupt: interrupt.signal })
    checkFlags(command, output, [overriddenFlags(checked.results)])
    if (!reporters.hasData) printCheck(request, checked, output)
    const page = (): string => checked.page ?? pageOf(request, checked)
    return reporters.deliver({ ...outcomeOfCheck(request, checked), page }, interrupt.code)
  } finally {
    interrupt.done()
  }
}

/** @throws TrialError('usage') */
function requestOf(
  path: string,
  dumps: DumpFiles | undefined,
  flags: CheckFlags,
  { hasData, names }: Reporters,
): CheckRequest {
  const named = (flags.checkers ?? []).flatMap(text => text.split(',')).filter(name => name !== '')
  const { total } = flags
  if (total !== undefined && !/^-?\d{1,1000}$/.test(total))
    throw new TrialError('usage', `--total takes a whole number, not '${total}'`, 'for example --total 100')
  if (flags.initial !== undefined && flags.model === undefined)
    throw new TrialError('usage', '--initial needs a model', 'for example --model register --initial 0')
  const modelFile = MODULE_PATH.test(flags.model ?? '') ? flags.model : undefined
  if (flags.initial !== undefined && modelFile !== undefined)
    throw new TrialError('usage', '--initial is for built-in models', `set \`init\` in '${modelFile}'`)
  const settings = settingsOf({
    ...kafkaOptions(flags),
    checkers: dumps === undefined ? named : ['exactly-once'],
    model: flags.model,
    initial: flags.initial === undefined ? undefined : initialValue(flags.initial),
    engine: flags.engine === undefined ? undefined : oneOf('engine', flags.engine, ENGINES),
    explain: flags.explain,
    budget: flags.budget === undefined ? undefined : wholeNumber('--budget', flags.budget, ...OPTION_RANGES.budget),
    // Only its author knows whether a model takes pairs as they are.
    independent: flags.independent ?? (modelFile === undefined ? undefined : false),
    anyTimes: flags.anyTimes,
    semantics: (dumps && semanticsOfDumps(named)) ?? flags.semantics,
    consistencyModel: flags.consistencyModel,
    versionOrders: flags.versionOrders
      ?.flatMap(text => text.split(','))
      .map(name => oneOf('version order', name, VERSION_ORDERS)),
    linearizable: flags.linearizable,
    duplicates: flags.duplicates,
    total: total === undefined ? undefined : BigInt(total),
    accounts: flags.accounts?.flatMap(text => text.split(',')),
    negativeBalances: flags.negativeBalances,
  })
  return {
    ...settings,
    path,
    ...(dumps !== undefined && { dumps }),
    ...(modelFile !== undefined && { modelFile }),
    format: flags.inputFormat as ReadFormat | undefined,
    explainedUpTo: hasData || flags.quiet === true ? 0 : SHORT_HISTORY,
    page: names.includes('html'),
  }
}
