/** The flags that start the programs of a client library. `trial client` and `trial replay` share them. */
import type { Command } from 'commander'

export const PROGRAM_FLAGS = ['--producer', '--consumer', '--outage', '--recovery']

export const withProgramFlags = (command: Command): Command =>
  command
    .option('--producer <COMMAND>', 'starts a verifiable producer; default: a simulated producer')
    .option('--consumer <COMMAND>', 'starts a verifiable consumer, of which two run; default: none')
    .option('--outage <TIME>', 'how long a lasting fault goes on at most; choose more than the timeouts', '5s')
    .option('--recovery <TIME>', 'how long the clients may take to start, and to work again after a fault', '60s')
