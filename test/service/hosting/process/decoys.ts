/**
 * Runs the command line on a machine that is set up like a developer's. That machine is a network namespace, so its
 * decoy servers have their default ports, and a connection that escapes from a trial arrives at the test.
 */
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { MountNamespace } from '../../../../src/backend/processes/namespace/mounts.ts'
import { NamespacePool } from '../../../../src/backend/processes/namespace/namespace-pool.ts'
import { Processes } from '../../../../src/backend/processes/process-group.ts'
import { databaseSockets, SOCKET_FOLDERS } from '../../../../src/service/hosting/process/network/usual-addresses.ts'
import { emptyFolder, MAIN, REAL_FILES } from '../../../cli/run-cli.ts'
import { flagsFor } from '../../../setup/v8-flags.ts'

const machines = new NamespacePool({ redirectedPorts: [] })

/** For `beforeAll`. Without namespaces no test may start, because its connections would reach the real machine. */
export async function requireNamespaces(): Promise<void> {
  const support = await machines.support()
  if (!support.isAvailable || !support.acceptsAnyPort)
    throw new Error('these tests need network namespaces, ip and nft\nhint: see docs/reference/real-processes.md')
}

export interface Machine {
  /** Ports with a decoy, which listens on all addresses, as a port that Docker has published does. */
  readonly decoys: readonly number[]
  /** A tool that fails there. */
  readonly without?: 'unshare' | 'nft' | undefined
  /** Words before the command. */
  readonly prefix?: readonly string[]
}

export async function trialOn({ decoys, without, prefix = [] }: Machine, cwd: string, ...args: readonly string[]) {
  const machine = await machines.take()
  const processes = await Processes.open()
  const tools = emptyFolder()
  const reached = [] as string[]
  const lines = [] as string[]
  if (without !== undefined) writeFileSync(join(tools, without), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  machine.listener = {
    lost: error => void reached.push(error.message),
    connection(socket, { host, port }) {
      reached.push(`${host}:${port}`)
      socket.destroy()
    },
  }
  await machine.listen(decoys)
  const mounts = await MountNamespace.create(processes.folder)
  mounts.isolate(SOCKET_FOLDERS)
  mounts.hideSockets(databaseSockets())
  const { reason } = await processes.start({
    wrapper: mounts.wrapper(cwd, await machine.enter()),
    command: [...prefix, process.execPath, ...flagsFor(args), MAIN, ...args],
    cwd,
    env: { PATH: tools + delimiter + process.env['PATH'], TRIAL_WRITABLE: REAL_FILES },
    onLine: line => void lines.push(line),
  }).ended
  mounts.release()
  await Promise.all([processes.close(), machines.release(machine)])
  return { code: Number(reason.split(' ').at(-1)), output: lines.join('\n'), reached }
}
