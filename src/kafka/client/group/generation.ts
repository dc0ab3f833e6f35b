/** Identity of a member in one generation of a classic group: each rebalance begins a new generation. */
export interface Generation {
  readonly generationId: number
  readonly memberId: string
  /** Assignor that the group has agreed on; null before that. */
  readonly protocolName: string | null
}

export const NO_GENERATION: Generation = Object.freeze({ generationId: -1, memberId: '', protocolName: null })
