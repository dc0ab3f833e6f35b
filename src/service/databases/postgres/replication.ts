/** Replication connections, which only a real server has. */
import { TrialError } from '../../../base/trial-error.ts'

/** @param parameters of the first message */
export const isReplication = (parameters: ReadonlyMap<string, string>): boolean =>
  !/^(?:false|off|no|0)$/i.test(parameters.get('replication') ?? 'false')

/** The client could catch an error and go on without its changes, so the run ends. */
export const refusedReplication = (): TrialError =>
  new TrialError(
    'config',
    'a service has opened a replication connection to PostgreSQL, which PGlite does not have',
    "install PostgreSQL, and give a service with `command` the real server: postgres: { server: 'postgres' }",
  )
