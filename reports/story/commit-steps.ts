/** Builds story steps for the offset commits that moved a group past a record, or rewound the group to it. */
import type { GroupTimeline, Timeline } from '../trace/timeline/timeline.ts'
import { valueAt } from '../trace/timeline/track.ts'
import { eventsAt } from './events-at.ts'
import type { PartitionOffset, StorySubject } from './find-subject.ts'
import type { StoryStep } from './story.ts'
import type { RankedStep, UserRun } from './user-steps.ts'

/** Returns whether the step is a commit that rewound the group to the record or before it. */
export const isRewind = ({ code }: StoryStep): boolean => code === 'committed-back'

/** Assigns priorities to commit steps. `isWritten` says that the story also shows the write of the record's row. */
export function rankCommits(steps: readonly StoryStep[], isWritten: boolean): RankedStep[] {
  // A rewinding commit ranks highest, because it is the reason why the record is processed again.
  const ordinary = isWritten && !steps.some(isRewind) ? 3 : 8
  return steps.map(step => ({ step, priority: isRewind(step) ? 9 : ordinary }))
}

/** Returns each group's first commit past the record, and the first later commit that rewound to it or before it. */
export function commitSteps(
  { name }: StorySubject,
  { partition, offset }: PartitionOffset,
  writtenAt: number,
  { timeline, nameOf }: Pick<UserRun, 'timeline' | 'nameOf'>,
): StoryStep[] {
  return Object.entries(timeline.groups).flatMap(([group, { committed, members }]) => {
    const commits = (committed[partition] ?? []).flatMap(([time, commit]) =>
      commit === null || time < writtenAt ? [] : [[time, commit] as const],
    )
    const past = commits.findIndex(([, commit]) => commit.offset > offset)
    if (past < 0) return []
    const back = commits.findIndex(([, commit], row) => row > past && commit.offset <= offset)
    const covered = commits[past]![1].offset === offset + 1 ? '' : ', like every record before that offset'
    const steps = [commitStep('committed', commits[past]!, `: ${name} counts as done${covered}`)]
    if (back >= 0)
      steps.push(commitStep('committed-back', commits[back]!, `, which goes back: ${name} is to be read again`))
    return steps

    function commitStep(
      code: 'committed' | 'committed-back',
      [time, { offset: to, by }]: (typeof commits)[number],
      meaning: string,
    ): StoryStep {
      const index = eventsAt(timeline.events, time).find(at => timeline.events[at]!.kind === 'committed-offset')
      const who = by === '' ? 'A client' : nameOf(by)
      const { source, isDead } = committingCall(timeline, by, time)
      const owner = otherOwner(members, partition, by, time)
      const text =
        `${who} commits offset ${to} of ${partition} for group ${group}${meaning}.` +
        (isDead ? ' It had sent the request before it died.' : '') +
        (owner === undefined ? '' : ` The partition belongs to ${nameOf(owner)} by then; Kafka does not check that.`)
      const fact = { code, client: by, partition, offset: to, ...(owner !== undefined && { owner }) }
      return { ...fact, text, time, event: index ?? null, operation: null, source, isAdded: true }
    }
  })
}

/** Returns the host of the member that owns the partition at this time, unless that is the committer. */
function otherOwner(
  members: GroupTimeline['members'],
  partition: string,
  committer: string,
  time: number,
): string | undefined {
  const owners = Object.values(members).filter(({ assigned }) =>
    valueAt(assigned, time)?.partitions.includes(partition),
  )
  return committer === '' || owners.some(({ host }) => host === committer) ? undefined : owners[0]?.host
}

/**
 * Returns the line of the user's code that requested the commit, and whether the process had ended when the commit took
 * effect. An auto-commit has no line.
 */
function committingCall(
  { events }: Timeline,
  host: string,
  time: number,
): { readonly source: string | null; readonly isDead: boolean } {
  const before = events.filter(event => event.host === host && event.time <= time)
  const call = before.findLast(
    ({ code, fields }) => code === 'call-begun' && /^(?:commit(?!Transaction)|sendOffsets)/.test(fields.call),
  )
  const isDead = before.findLast(({ kind }) => kind === 'stopped' || kind === 'started')?.kind === 'stopped'
  return { source: call?.source ?? null, isDead }
}
