/** Names of the hosts beside the diagram, each with its state at the cursor. */
import { valueAt } from '../../../trace/timeline/track.ts'
import type { ExplorerState } from '../explorer-state.ts'
import { hostStatus } from '../host-status.ts'

interface Props {
  readonly state: ExplorerState
  readonly rowHeight: number
  readonly isNarrow: boolean
}

export function HostNames({ state, rowHeight, isNarrow }: Props) {
  const { timeline } = state.run
  const time = state.cursor
  const active = valueAt(timeline.activeController, time)?.host
  return (
    <div class="hosts">
      <small class="scale">{state.isToScale || isNarrow ? '' : 'not to scale'}</small>
      {state.rows.map(host => {
        const { name } = timeline.hosts[host]!
        const { level, word, detail } = hostStatus(timeline, host, time)
        const does = level === 'good' ? (name === active ? 'active controller' : leads(state, name, isNarrow)) : ''
        return (
          <div class={`host ${level}`} key={name} style={{ height: `${rowHeight}px` }} title={detail || does}>
            <b>{name}</b>
            <small>{does || word}</small>
          </div>
        )
      })}
    </div>
  )
}

/** Describes which non-internal partitions the host leads, briefly enough to fit the column. */
function leads({ run, cursor }: ExplorerState, host: string, isNarrow: boolean): string {
  const led = Object.entries(run.timeline.partitions).flatMap(([name, { registration }]) =>
    !name.startsWith('__') && valueAt(registration, cursor)?.leader === host ? [name] : [],
  )
  if (led.length === 0) return ''
  if (isNarrow) return 'leader'
  return led.length === 1 ? `leads ${led[0]}` : `leads ${led.length} partitions`
}
