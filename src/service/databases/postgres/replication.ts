/** Recognises replication connections to PostgreSQL. Only a real server supports them, so PGlite refuses them. */
import { TrialError } from '../../../base/trial-error.ts'

/** @param parameters the parameters of the client's startup message */
export const isReplication = (parameters: ReadonlyMap<string, string>): boolean =>
  !/^(?:false|off|no|0)$/i.test(parameters.get('replication') ?? 'false')

/** This error ends the run, because a client could ignore a mere SQL error and go on without its change stream. */
export const refusedReplication = (): TrialError =>
  new TrialError(
    'config',
    'a service has opened a replication connection to PostgreSQL, which PGlite does not have',
    "install PostgreSQL, and give a service with `command` the real server: postgres: { server: 'postgres' }",
  )
