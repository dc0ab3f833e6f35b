/** The interactive view of a simulated run: its diagram, and the state of the cluster at the selected time. */
import { Component } from 'preact'
import { count } from '../../../src/base/text/words.ts'
import { Cluster } from './cluster.tsx'
import { Controls } from './controls.tsx'
import { Diagram } from './diagram/diagram.tsx'
import { type ExplorerState, REPLICAS } from './explorer-state.ts'
import { Filters } from './diagram/filters.tsx'
import { Partition } from './partition.tsx'

interface Props {
  readonly state: ExplorerState
  readonly showKeys: () => void
}

export function Explorer({ state, showKeys }: Props) {
  return (
    <div class="explorer">
      <Controls view={state} showKeys={showKeys}>
        <Filters state={state} />
      </Controls>
      <Diagram state={state} />
      <p class="legend">
        <i class="own" /> message of this step <i /> other message <i class="held" /> delayed by a fault <b>×</b> lost
        <i class="fault" /> fault
      </p>
    </div>
  )
}

const MAX_AT_ONCE = 30

/** Shows the cluster's state at the cursor. It is not redrawn while the reader only pans or zooms the diagram. */
export class StateAtCursor extends Component<{ readonly state: ExplorerState }> {
  #drawn: readonly unknown[] = []

  override shouldComponentUpdate(): boolean {
    const drawn = this.#drawn
    const { cursor, width, unfolded, scrolled } = this.props.state
    this.#drawn = [cursor, width, unfolded, scrolled]
    return this.#drawn.some((value, index) => value !== drawn[index])
  }

  render() {
    const { state } = this.props
    const { own, internal } = state.partitions
    return (
      <div class="state">
        <div class="partitions">
          <PartitionList state={state} names={own.slice(0, MAX_AT_ONCE)} />
          <Folded state={state} names={own.slice(MAX_AT_ONCE)} title="more partition" />
          <Folded state={state} names={internal} title="internal partition" />
          {state.run.data.involved?.replicas === false && (
            <button
              class="head fold"
              aria-expanded={state.unfolded.has(REPLICAS)}
              onClick={() => state.toggle(REPLICAS)}
            >
              Replicas and ISRs
            </button>
          )}
        </div>
        <Cluster state={state} />
      </div>
    )
  }
}

interface ListProps {
  readonly state: ExplorerState
  readonly names: readonly string[]
}

const PartitionList = ({ state, names }: ListProps) => (
  <>
    {names.map(name => (
      <Partition key={name} state={state} name={name} />
    ))}
  </>
)

/** Partitions that are drawn only when they are asked for. */
function Folded({ state, names, title }: ListProps & { title: string }) {
  if (names.length === 0) return null
  const isOpen = state.unfolded.has(title)
  return (
    <>
      <button class="head fold" aria-expanded={isOpen} onClick={() => state.toggle(title)}>
        {count(names.length, title)}
      </button>
      {isOpen && <PartitionList state={state} names={names} />}
    </>
  )
}
