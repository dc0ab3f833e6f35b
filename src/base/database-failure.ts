/** The error that ends a run when the PostgreSQL of the harness fails. Such a run has no verdict. */
import { TrialError } from './trial-error.ts'

export function databaseFailure(cause: unknown): TrialError {
  if (cause instanceof TrialError) return cause
  // Emscripten throws objects that have a message but are no errors.
  const text = (cause as Partial<Error> | undefined)?.message ?? String(cause)
  const error = new TrialError(
    'internal',
    `the PostgreSQL of the harness has failed, which says nothing about your service: ${text}`,
    'docs/reference/databases.md lists what PGlite cannot do, such as logical replication; please report other cases',
  )
  return Object.assign(error, { cause })
}

/**
 * No code of the user runs on the machine of the database, so an error there is never a finding.
 * @throws TrialError('internal'), unless the database has only refused a configuration
 */
export function rejectDatabaseCrash(
  crashes: readonly { node: string; error: unknown }[],
  host: string | undefined,
): void {
  for (const { node, error } of crashes)
    if (node === host && !(error instanceof TrialError && error.code === 'config')) throw databaseFailure(error)
}
