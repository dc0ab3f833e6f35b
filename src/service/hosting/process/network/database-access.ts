/**
 * Keeps other users of the machine away from the ports of a trial's databases. The databases accept every login, so
 * that a service can keep its own password or have none.
 */
import type { Socket } from 'node:net'
import { usersOf } from '../../../../backend/processes/process-table.ts'
import { knowsPeers, peerOf } from '../../../../backend/processes/socket-peers.ts'
import type { RefusedUser } from '../../../../plan/sweep/sweep.ts'
import type { ServiceDefinition } from '../../../definition/definition.ts'
import { DATABASE_NAMES, DATABASES } from '../../../../config/databases.ts'
import { reset } from '../relay.ts'

/** Root is admitted, because it can read the servers' folders anyway, and is the default user of a container. */
const ROOT = 0
const MAX_SILENCE_MS = 1_000

/**
 * Ends the connection unless it is from the user of the trial, from root, or from a user of the service's processes.
 * @param groups the process groups of the service, whose command may change its user
 * @returns whether the connection may go on
 */
export function admitUser(
  socket: Socket,
  groups: ReadonlySet<number>,
  onRefused: (user: RefusedUser) => void,
): boolean {
  const user = peerOf(socket)?.user
  if (user !== undefined && (user === process.geteuid!() || user === ROOT || usersOf(groups).has(user))) return true
  const refuse = (): void => {
    onRefused(user ?? 'unknown')
    reset(socket)
  }
  socket.on('error', () => {})
  if (user !== undefined) refuse()
  // A script that waits for the port connects and closes without sending anything, which deserves no warning.
  else socket.once('data', refuse).setTimeout(MAX_SILENCE_MS, refuse)
  return false
}

/** Warns that other users can log in, if a service without isolation runs where a client's user cannot be checked. */
export async function accessWarnings(definition: ServiceDefinition): Promise<readonly string[]> {
  const titles = DATABASE_NAMES.filter(name => definition[name] !== undefined).map(name => DATABASES[name].title)
  if (titles.length === 0 || (await knowsPeers())) return []
  return [
    `other users of this machine can log in to the trial's ${titles.join(', ')} while it runs, ` +
      'because the trial cannot tell on this system who connects. Do not run it on a shared machine',
  ]
}
