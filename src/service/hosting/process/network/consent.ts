/** Refuses to start real processes on a system without namespaces, unless the user has accepted what they can do. */
import { TrialError } from '../../../../base/trial-error.ts'
import type { Switches } from '../../../../config/switches.ts'
import { namespaces } from './isolated-network.ts'

interface MissingNamespaces {
  readonly reason: string
  readonly remedy: string
}

const DANGER = 'change your files outside the project, as in your home folder, and reach your servers'

/**
 * @param what names the processes in the error, such as `service 'billing'`
 * @returns undefined if the system has namespaces
 * @throws TrialError('config')
 */
export async function requireConsent(what: string, switches: Switches): Promise<MissingNamespaces | undefined> {
  const support = await namespaces().support()
  if (support.isAvailable) return undefined
  if (switches.allowUnisolated === true || switches.allowRealServers === true) return support
  throw new TrialError(
    'config',
    `${what} was not started, because without isolation it could ${DANGER}. It has none, since ${support.reason}`,
    `to enable isolation, ${support.remedy}; to accept the risk on this machine, ` +
      'run `export TRIAL_ALLOW_UNISOLATED=1`, or add --allow-unisolated before any --',
  )
}

export const unisolatedWarning = ({ reason, remedy }: MissingNamespaces): string =>
  `its processes are not isolated, because ${reason}, so they can ${DANGER}. To enable isolation, ${remedy}`

/** A migration tool finds the user's real database in its own settings, so `setup` needs the wider consent. */
export const setupRefusal = (name: string, { reason, remedy }: MissingNamespaces): TrialError =>
  new TrialError(
    'config',
    `the setup of service '${name}' was not started, because without isolation it could change your own databases ` +
      `and your files outside the project. It has none, since ${reason}`,
    `to enable isolation, ${remedy}; if the commands may change those files and any database that they name, ` +
      'run `export TRIAL_ALLOW_REAL_SERVERS=1`, or add --allow-real-servers',
  )
