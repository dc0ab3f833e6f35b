/** The buttons that move through a list of which only a part is shown. */
import type { ComponentChildren } from 'preact'

interface Props {
  /** Each is false at its end of the list. */
  readonly earlier: (() => void) | false
  readonly later: (() => void) | false
  /** Says which part is shown. */
  readonly children: ComponentChildren
}

export const Pager = ({ earlier, later, children }: Props) => (
  <div class="scroll">
    <button disabled={!earlier} onClick={earlier || undefined}>
      ← earlier
    </button>
    <span class="dim">{children}</span>
    <button disabled={!later} onClick={later || undefined}>
      later →
    </button>
  </div>
)
