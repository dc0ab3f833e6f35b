/** The settings that several commands share. A command reads them once, and passes them on as one object. */

export interface Switches {
  /** A cluster bug is a failure, too. */
  readonly failOnClusterBug?: boolean
  /** Isolates a service even if its definition has `isolate: false`. */
  readonly isolate?: boolean
  /** Starts a service or its `setup` where it cannot be isolated, although it could reach real servers. */
  readonly allowRealServers?: boolean
}

const NAMES: readonly (keyof Switches)[] = ['failOnClusterBug', 'isolate', 'allowRealServers']

/** The result has no other fields, so it can be sent to a thread. */
export const switchesFrom = (isOn: (name: keyof Switches) => boolean): Switches =>
  Object.fromEntries(NAMES.map(name => [name, isOn(name)]))
