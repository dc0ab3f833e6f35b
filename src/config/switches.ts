/** The settings that several commands share. A command reads them once, and passes them on as one object. */

export interface Switches {
  /** A cluster bug is a failure, too. */
  readonly failOnClusterBug?: boolean
  /** Isolates a service even if its definition has `isolate: false`. */
  readonly isolate?: boolean
  /** Starts real processes on a system without namespaces, unless they could reach a server that is known. */
  readonly allowUnisolated?: boolean
  /** Starts them, and `setup`, although they could reach real servers. This implies `allowUnisolated`. */
  readonly allowRealServers?: boolean
}

const NAMES: readonly (keyof Switches)[] = ['failOnClusterBug', 'isolate', 'allowUnisolated', 'allowRealServers']

/** The result has no other fields, so it can be sent to a thread. */
export const switchesFrom = (isOn: (name: keyof Switches) => boolean): Switches =>
  Object.fromEntries(NAMES.map(name => [name, isOn(name)]))
