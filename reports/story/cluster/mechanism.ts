/** Adds to a story of the cluster the changes of state that its finding needs, and that no client has seen. */
import type { StoryRun } from '../build-story.ts'
import type { StoryStep } from '../story.ts'
import { withHandover } from './handover-steps.ts'
import { withReplicaSteps } from './replica-steps.ts'
import { staleViewStorySteps } from './stale-view.ts'

export const withStateChanges = (steps: readonly StoryStep[], run: StoryRun): StoryStep[] => [
  ...withHandover(withReplicaSteps(steps, run), run),
  ...staleViewStorySteps(steps, run),
]
