/** The kinds of workloads. workloads/kinds.ts has the members of each; plans need only to tell them apart. */

/**
 * - `built-in`: reference clients of this package
 * - `script`: made by `defineWorkload`
 * - `service`: made by `defineService` with an `entry`, which runs in the simulation
 * - `module`: the same with a `generator`, whose operations the entry performs
 * - `command`: made by `defineService` with a `command`, which runs as real processes
 * - `library`: the real clients of `trial client`
 */
export type WorkloadKind = 'built-in' | 'script' | 'service' | 'module' | 'command' | 'library'

export interface HasKind<Kind extends WorkloadKind = WorkloadKind> {
  readonly kind: Kind
}

const isOneOf =
  <Kind extends WorkloadKind>(...kinds: readonly Kind[]) =>
  <W extends HasKind>(workload: W): workload is W & HasKind<Kind> =>
    kinds.some(kind => kind === workload.kind)

/** Made by `defineService`: its plans have a typical cluster, unless the options ask for more. */
export const isService = isOneOf('service', 'module', 'command')

export const isSimulatedService = isOneOf('service', 'module')

/** A simulated service with a `generator` or an `api`, whose operations have a history that is checked. */
export const hasOperations = ({ kind, facts }: HasKind & { readonly facts?: { readonly hasApi?: boolean } }): boolean =>
  kind === 'module' || (kind === 'service' && facts?.hasApi === true)

export const hasCommand = isOneOf('command')

/** Made by `defineWorkload` or `defineService`. */
export const hasUserCode = isOneOf('script', 'service', 'module', 'command')

/** A user's code runs in the simulation, so that control runs can repeat it. */
export const hasSimulatedUserCode = isOneOf('script', 'service', 'module')

/** Its clients run `async` code through the edge. */
export const isAsync = <W extends HasKind>(workload: W): workload is W & HasKind<Exclude<WorkloadKind, 'built-in'>> =>
  workload.kind !== 'built-in'
