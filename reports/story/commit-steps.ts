/** Builds story steps for the offset commits that moved a group past a record, or rewound the group to it. */
import type { GroupTimeline, Timeline } from '../trace/timeline/timeline.ts'
import { valueAt } from '../trace/timeline/track.ts'
import { eventsAt } from './events-at.ts'
import type { PartitionOffset, SubjectRecord } from './find-subject.ts'
import { Priority } from './priority.ts'
import type { StoryStep } from './story.ts'
import type { RankedStep, UserRun } from './user-steps.ts'

/** Returns whether the step is a commit that rewound the group to the record or before it. */
export const isRewind = ({ code }: StoryStep): boolean => code === 'committed-back'

/** Assigns priorities to commit steps. `isWritten` says that the story also shows the write of the record's row. */
export function rankCommits(steps: readonly StoryStep[], isWritten: boolean): RankedStep[] {
  // An ordinary commit adds little if the story shows that the record was written, and it was not rewound.
  const ordinary = isWritten && !steps.some(isRewind) ? Priority.CommitAfterWrite : Priority.Commit
  return steps.map(step => ({ step, priority: isRewind(step) ? Priority.Rewind : ordinary }))
}

/**
 * Returns each group's first commit past the record, and the first later commit that rewound to it or before it.
 * Commits before the record's append (`writtenAt`) are ignored, because the offset then belonged to another record.
 */
export function commitStorySteps(
  { name }: SubjectRecord,
  { partition, offset }: PartitionOffset,
  writtenAt: number,
  { timeline, nameOf }: Pick<UserRun, 'timeline' | 'nameOf'>,
): StoryStep[] {
  return Object.entries(timeline.groups).flatMap(([group, { committed, members }]) => {
    const commits = (committed[partition] ?? []).flatMap(([time, commit]) =>
      commit === null || time < writtenAt ? [] : [[time, commit] as const],
    )
    const passing = commits.findIndex(([, commit]) => commit.offset > offset)
    if (passing < 0) return []
    const rewinding = commits.findIndex(([, commit], position) => position > passing && commit.offset <= offset)
    const covered = commits[passing]![1].offset === offset + 1 ? '' : ', like every record before that offset'
    const steps = [commitStep('committed', commits[passing]!, `: ${name} counts as done${covered}`)]
    if (rewinding >= 0)
      steps.push(commitStep('committed-back', commits[rewinding]!, `, which goes back: ${name} is to be read again`))
    return steps

    function commitStep(
      code: 'committed' | 'committed-back',
      [time, { offset: to, by: committer }]: (typeof commits)[number],
      meaning: string,
    ): StoryStep {
      const index = eventsAt(timeline.events, time).find(
        eventIndex => timeline.events[eventIndex]!.kind === 'committed-offset',
      )
      const who = committer === '' ? 'A client' : nameOf(committer)
      const { source, isDead } = committingCall(timeline, committer, time)
      const owner = otherOwner(members, partition, committer, time)
      const text =
        `${who} commits offset ${to} of ${partition} for group ${group}${meaning}.` +
        (isDead ? ' It had sent the request before it died.' : '') +
        (owner === undefined ? '' : ` The partition belongs to ${nameOf(owner)} by then; Kafka does not check that.`)
      const fact = { code, client: committer, partition, offset: to, ...(owner !== undefined && { owner }) }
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
