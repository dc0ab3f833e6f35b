/**
 * What a fault changes, at the moment of the change. Only traces have these events: no observer gets them. They belong
 * to the host that is changed, or to the sender for a link. `fault` is the id of the fault in the plan. What the change
 * leads to has this event as its cause.
 */

interface Effect {
  readonly fault: number
}

/** One way, from one host to another. */
interface Link extends Effect {
  readonly from: string
  readonly to: string
}

export type FaultEffect =
  /** Messages are held back from now on. Several faults may cut a link at the same time. */
  | (Link & { readonly kind: 'link-cut' })
  /** This fault no longer cuts the link. */
  | (Link & { readonly kind: 'link-restored' })
  /** Messages take this much longer than without the fault; 0: they are as fast as before again. */
  | (Link & { readonly kind: 'link-slowed'; readonly extraUs: number })
  /** A fault begins to wait for one message in order to hold it up, or lets it go. */
  | (Effect & { readonly kind: 'hold-changed'; readonly isOn: boolean })
  /**
   * Live connections between two hosts end. `reset`: both ends notice. `half-open`: nothing arrives any more, and
   * neither end notices.
   */
  | (Link & {
      readonly kind: 'connections-broken'
      readonly how: 'reset' | 'half-open'
      readonly connections: number
    })
  | (Effect & {
      readonly kind: 'host-disturbed'
      readonly how: 'killed' | 'power-cut' | 'paused' | 'resumed' | 'shut-down' | 'started' | 'stalled' | 'released'
    })
  /** `disk` counts from 1. `extraUs`: by how much an fsync takes longer, for `slow`. */
  | (Effect & {
      readonly kind: 'disk-disturbed'
      readonly disk: number
      readonly how: 'full' | 'fsync-fails' | 'fails' | 'write-fails' | 'slow' | 'works-again'
      readonly extraUs: number
    })
  /** The disk is empty from now on. */
  | (Effect & { readonly kind: 'disk-replaced'; readonly disk: number })
  /** `position` of the first changed byte; -1: the file cannot be read any more. */
  | (Effect & {
      readonly kind: 'file-damaged'
      readonly disk: number
      readonly path: string
      readonly position: number
    })
  /**
   * `aheadMs`: by how much the wall clock is now ahead of true time. It changes by `driftPpm` microseconds a second
   * from now on.
   */
  | (Effect & { readonly kind: 'clock-disturbed'; readonly aheadMs: number; readonly driftPpm: number })
  /** An administrator asks the cluster for a change. `text`: "retention.ms of orders = 100". */
  | (Effect & { readonly kind: 'change-requested'; readonly text: string })
