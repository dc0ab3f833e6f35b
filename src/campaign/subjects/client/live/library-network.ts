/** Decides, before the programs of a client library start, what keeps them from the user's servers and files. */
import type { Switches } from '../../../../config/switches.ts'
import { requireConsent, unisolatedWarning } from '../../../../service/hosting/process/network/consent.ts'
import type { RealProcessesOptions } from '../../../../service/hosting/process/real-processes.ts'

export type LibraryNetwork = Required<Pick<RealProcessesOptions, 'network' | 'protection'>>

/** @throws TrialError('config') */
export async function chooseLibraryNetwork(
  switches: Switches,
  warn: (sentence: string) => void,
): Promise<LibraryNetwork> {
  const missing = await requireConsent('the client', switches)
  const isOpen = missing !== undefined || switches.allowRealServers === true
  if (isOpen)
    warn(missing ? unisolatedWarning(missing) : 'with --allow-real-servers, its processes can reach your servers')
  return {
    network: { kind: isOpen ? 'open' : 'isolated', heldPorts: [], bareHosts: new Map(), warn },
    protection: missing ? 'copy' : 'layer',
  }
}
