/** `trial client`: tests a client library through programs that speak the protocol of Kafka's verifiable clients. */
import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { FAULT_NAMES } from '../../plan/sweep/fault-catalogue.ts'
import { type LibraryFlags, libraryRequestOf } from '../../campaign/subjects/client/library-request.ts'
import { CALLS } from '../../campaign/subjects/client/verifiable-protocol.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import type { Switches } from '../../config/switches.ts'
import { withProgramFlags } from '../client/program-flags.ts'
import { testClient } from '../client/test-client.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { checkFlags, NO_CONFIG } from '../given-flags.ts'
import { withConsentFlags } from '../isolation-flags.ts'
import { metadataOption, metadataSetting } from '../metadata-option.ts'
import { showReplay } from '../replay/show-replay.ts'
import { openReporters, type ReporterFlags, withReporters } from '../reporters/reporter-option.ts'

type ClientFlags = CommonFlags & ReporterFlags & LibraryFlags & Switches

const CHOSEN_BY_TOKEN = {
  flags: ['--faults', '--conditions', '--calls', '--random', '--seed', '--metadata'],
  why: 'is decided by the token',
}

const DETAILS = `
The programs get the flags of Kafka's VerifiableProducer and VerifiableConsumer, and print their JSON lines.
Either may be absent. In examples/clients, the package has adapters for seven libraries and runs Kafka's Java tools.

Examples:
  ${trialCommand('client', '--producer', 'python main.py producer', '--consumer', 'python main.py consumer')}
  ${trialCommand('client', '--consumer', './verifiable consumer', '--faults', 'move-leader')}
`

export function defineClient(command: Command): void {
  command.registeredArguments[0]!.description = 'the token of a failure: runs only its experiment'
  withProgramFlags(command)
    .option('--faults <LIST>', `faults of the sweep: ${FAULT_NAMES.join(',')}, all or none`, 'all')
    .option(
      '--conditions <LIST>',
      'conditions of every experiment, such as kafkaOutage=20s,offsetGaps, or none; default: one experiment for ' +
        'each condition, and none with --faults',
    )
    .option(
      '--calls <LIST>',
      `calls that must not change what a consumer gets: ${CALLS.join(',')}, all or none`,
      'none',
    )
    .option('--random <N>', 'series of random faults after the sweep, of 16 s each; default: 2, and 0 with --faults')
    .option('--seed <SEED>', 'seed of the random faults and the pairs of faults; default: random')
    .option('--time <TIME>', 'begin no experiment after this time, such as 2m')
    .option('-x, --max-failures <N>', 'stop after this many different failures; 0: never', '0')
    .addOption(metadataOption())
    .option('--out <DIR>', 'where reports go', DEFAULT_OUT)
  withConsentFlags(command, 'let the programs reach your servers, with namespaces or without')
  withReporters(command)
    .addHelpText('after', DETAILS)
    .action((token: string | undefined, flags: ClientFlags) =>
      runAction(flags, async output => {
        checkFlags(command, output, [NO_CONFIG, token !== undefined && CHOSEN_BY_TOKEN])
        if (token !== undefined) {
          const noConfig = { file: undefined, config: {}, workloads: [] }
          return showReplay({ kind: 'library', token }, noConfig, { ...flags, failOnClusterBug: false }, output)
        }
        const { seed = randomBytes(6).toString('hex') } = flags
        const settings = { seed, metadata: metadataSetting(flags.metadata), switches: readSwitches(flags) }
        const request = libraryRequestOf(undefined, { ...flags, ...settings })
        return testClient(request, openReporters(flags, output), output)
      }),
    )
}
