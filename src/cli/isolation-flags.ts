/** The flags that decide what real processes can reach. */
import type { Command } from 'commander'
import type { Switches } from '../config/switches.ts'

export const CONSENT_FLAGS = ['--allow-unisolated', '--allow-real-servers']
export const ISOLATION_FLAGS = ['--isolate', ...CONSENT_FLAGS]

/** @param realServers the help of `--allow-real-servers` */
export const withConsentFlags = (
  command: Command,
  realServers = 'without namespaces, start a command even beside your servers, and its setup',
): Command =>
  command
    .option('--allow-unisolated', 'without namespaces, start a command although it could change your files')
    .option('--allow-real-servers', realServers)

export const withIsolationFlags = (command: Command): Command =>
  withConsentFlags(command.option('--isolate', 'isolate a command even if its definition has `isolate: false`'))

/** Repeats the consent that was typed, for a command that is printed as the next step on this machine. */
export const consentWords = ({ allowUnisolated, allowRealServers }: Switches): readonly string[] => [
  ...(allowUnisolated === true ? ['--allow-unisolated'] : []),
  ...(allowRealServers === true ? ['--allow-real-servers'] : []),
]
