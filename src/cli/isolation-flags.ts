/** The flags that decide what the real processes of a service can reach. */
import { type Command, Option } from 'commander'

export const ISOLATION_FLAGS = ['--isolate', '--allow-real-servers']

export const realServersOption = (): Option =>
  new Option('--allow-real-servers', 'where isolation is unavailable, start a command that could reach your servers')

export const withIsolationFlags = (command: Command): Command =>
  command
    .option('--isolate', 'isolate a command even if its definition has `isolate: false`')
    .addOption(realServersOption())
