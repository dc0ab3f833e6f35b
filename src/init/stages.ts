/**
 * Tells how far a service got in a try (a short run without faults), as a stage from "set up" to "committed". `trial
 * init` uses the first failed stage to compare tries and to tell the user what went wrong.
 */
import { BROKER_PORT } from '../config/cluster.ts'
import type { Observed } from './draft.ts'
import { workingTopics } from './progress.ts'
import { NO_TOPIC } from './try-draft.ts'

const STAGES = ['set up', 'started', 'connected', 'subscribed', 'fetched', 'wrote', 'committed'] as const

export type Stage = (typeof STAGES)[number]

/** Returns the topics and HTTP routes whose input must have side effects. */
export function inputsOf({ service, runState }: Observed) {
  const { feeds = [], requests = [], api } = service?.definition ?? {}
  const topics = feeds.flatMap(({ name, checked }) => (name === NO_TOPIC || checked === false ? [] : name))
  const routes = [...new Set([...runState.sentRequests.values()].map(({ route }) => route))]
  return { topics, routes, takesRequests: requests.length > 0 || api !== undefined }
}

/** Tells for each stage whether it was passed. A service that takes no records has no consumer stages. */
export function passedStages(observed: Observed): ReadonlyMap<Stage, boolean> {
  const { refusal, ends, connections, topics: asked, runState } = observed
  const { topics, routes, takesRequests } = inputsOf(observed)
  const { traffic } = runState
  const hasInput = (traffic?.reads ?? 0) > 0
  const listens = !takesRequests || runState.loadBalancer.ports.size > 0
  const hasAsked = Object.values(asked).some(({ size }) => size > 0)
  const working = workingTopics(observed)
  const stages = new Map<Stage, boolean>([
    ['set up', refusal === undefined],
    ['started', listens && (ends.length === 0 || hasInput)],
    ['connected', hasAsked || connections.some(({ port }) => port === BROKER_PORT)],
    ['subscribed', asked.reads.size > 0 && topics.length > 0 && topics.every(topic => asked.reads.has(topic))],
    ['fetched', hasInput],
    ['wrote', working.length > 0 && [...topics, ...routes].every(source => working.includes(source))],
    ['committed', (traffic?.groupIds.length ?? 0) > 0],
  ])
  const hasOperations = observed.service?.definition.generator !== undefined
  if (hasOperations && topics.length + routes.length === 0) stages.delete('wrote')
  if ((takesRequests || hasOperations) && topics.length === 0)
    for (const stage of ['connected', 'subscribed', 'fetched', 'committed'] as const) stages.delete(stage)
  return stages
}

export const failedStage = (observed: Observed): Stage | undefined =>
  [...passedStages(observed)].find(([, isPassed]) => !isPassed)?.[0]

/** Returns the position of the first failed stage, or of the last stage if none failed. */
export const stageNumber = (observed: Observed): number => STAGES.indexOf(failedStage(observed) ?? 'committed')
