/** `trial client`: tests a client library through programs that speak the protocol of Kafka's verifiable clients. */
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../run-store/write-artifacts.ts'
import { FAULT_NAMES } from '../../plan/sweep/fault-catalogue.ts'
import { type ClientFlags, clientRequestOf } from '../client/client-request.ts'
import { testClient } from '../client/test-client.ts'
import { runAction } from '../command-context.ts'
import { metadataOption } from '../metadata-option.ts'

const DETAILS = `
The programs get the flags of Kafka's VerifiableProducer and VerifiableConsumer, and print their JSON lines.
Either may be absent. The package has such programs for seven libraries in examples/clients.

Examples:
  ${trialCommand('client', '--producer', 'python main.py producer', '--consumer', 'python main.py consumer')}
  ${trialCommand('client', '--consumer', './verifiable consumer', '--faults', 'move-leader')}
`

export function defineClient(command: Command): void {
  command.registeredArguments[0]!.description = 'the token of a failure: runs only its experiment'
  command
    .option('--producer <COMMAND>', 'starts a verifiable producer; default: a simulated producer')
    .option('--consumer <COMMAND>', 'starts a verifiable consumer, of which two run; default: none')
    .option('--faults <LIST>', `faults of the sweep: ${FAULT_NAMES.join(',')}, all or none`, 'all')
    .option('--random <N>', 'series of random faults after the sweep, of 16 s each; default: 2, and 0 with --faults')
    .option('--seed <SEED>', 'seed of the random faults and the pairs of faults; default: random')
    .option('--outage <TIME>', 'how long a lasting fault goes on at most; choose more than the timeouts', '5s')
    .option('--recovery <TIME>', 'how long the clients may take to start, and to work again after a fault', '60s')
    .option('-x, --max-failures <N>', 'stop after this many different failures; 0: never', '0')
    .addOption(metadataOption())
    .option('--out <DIR>', 'where reports go', DEFAULT_OUT)
    .addHelpText('after', DETAILS)
    .action((token: string | undefined, flags: ClientFlags) =>
      runAction(flags, async output => testClient(clientRequestOf(token, flags), output)),
    )
}
