/** The hashes by which a token or a plan file tells whether a run of its plan is still the same. */
export interface Digests {
  /** Over every kernel event. */
  readonly events: string
  /** Over the history of the clients. */
  readonly history: string
  readonly eventCount: number
  /** The version of the librdkafka module, if one has run. Another version gives other digests. */
  readonly librdkafka?: string | undefined
}
