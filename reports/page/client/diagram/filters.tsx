/** Chooses which messages and hosts the diagram shows. */
import type { ExplorerState } from '../explorer-state.ts'

export function Filters({ state }: { state: ExplorerState }) {
  const { timeline, data } = state.run
  const partitions = timeline.messages.partitions.filter(name => name !== '').sort()
  const apis = [...timeline.messages.apis].sort()
  return (
    <>
      <Choice
        label="Partition"
        all="all partitions"
        names={partitions}
        value={state.partition}
        choose={partition => state.change({ partition })}
      />
      <Choice
        label="Request"
        all="requests of key events"
        names={apis}
        value={state.api}
        choose={api => state.change({ api })}
      />
      <label>
        <input
          type="checkbox"
          checked={state.withRoutine}
          onChange={event => state.change({ withRoutine: event.currentTarget.checked })}
        />
        all messages
      </label>
      {data.omittedMessages > 0 && state.withRoutine && (
        <span class="dim">{data.omittedMessages.toLocaleString('en')} messages far from the story are left out</span>
      )}
      <HostChoice state={state} />
    </>
  )
}

interface ChoiceProps {
  readonly label: string
  readonly all: string
  readonly names: readonly string[]
  readonly value: string
  readonly choose: (name: string) => void
}

function Choice({ label, all, names, value, choose }: ChoiceProps) {
  return (
    <select aria-label={label} value={value} onChange={event => choose(event.currentTarget.value)}>
      <option value="">{all}</option>
      {names.map(name => (
        <option key={name}>{name}</option>
      ))}
    </select>
  )
}

function HostChoice({ state }: { state: ExplorerState }) {
  const names = state.run.timeline.hosts.map(({ name }) => name)
  const hidden = state.hidden
  const toggle = (name: string): void => {
    const next = new Set(hidden)
    if (!next.delete(name)) next.add(name)
    if (next.size < names.length) state.change({ hidden: next })
  }
  return (
    <fieldset class="host-choice">
      <legend>
        {names.length - hidden.size} of {names.length} hosts
      </legend>
      {names.map(name => (
        <label key={name}>
          <input type="checkbox" checked={!hidden.has(name)} onChange={() => toggle(name)} />
          {name}
        </label>
      ))}
      <button onClick={() => state.change({ hidden: new Set() })}>all hosts</button>
    </fieldset>
  )
}
