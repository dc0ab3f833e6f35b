/** Recognizes the harness's own hosts, and names the hosts of a user's programs as the story of a failure does. */
import type { Plan } from '../../src/plan/plan.ts'

/** Returns whether the host is a client of the harness, which prepares the cluster or reads everything at the end. */
export const isHarness = (host: string): boolean => /^client-(?:setup|drain|retention)$/.test(host)

/** Maps each host to the name of the program that it runs. */
export const programsOf = ({ operations }: Plan): ReadonlyMap<string, string> =>
  new Map(
    operations.flatMap(operation => (operation.f === 'run' ? [[operation.client, operation.script] as const] : [])),
  )

/** Returns a name such as `client-4 (billing)`. A host such as `billing-1` already says which program it runs. */
export const withProgram = (host: string, program: string | undefined): string =>
  program === undefined || host.replace(/-\d+$/, '') === program ? host : `${host} (${program})`
