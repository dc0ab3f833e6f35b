/**
 * Runs the learning loop of `trial init` for a service that runs as a real process. This file assembles the learners,
 * which correct the draft config after each run, and adds the observed sinks to the final draft.
 */
import { parseSink, sinkName } from '../../base/names/sink-name.ts'
import type { Draft } from '../draft.ts'
import type { GivenInput, GivenRoute } from '../given/given-input.ts'
import { openApiRoutes } from '../given/openapi.ts'
import { learn, type Learned, type Learning, surmise } from '../learn.ts'
import type { RecordGuesses } from '../learners/candidates-learner.ts'
import { PrerequisitesLearner } from '../learners/database-errors.ts'
import { withSinks } from '../propose-sinks.ts'
import { quantityHintsOf } from '../records/hints.ts'
import type { RecordPlan } from '../records/record-plan.ts'
import { isBelow, isSame, type Shape } from '../records/shape.ts'
import type { CommandStart } from './command-start.ts'
import { filesIn } from './found-command.ts'
import { fixedPortLearner } from './listening-port.ts'
import { type RecordGuess, RecordShapes } from './record-shapes.ts'
import { withoutUnusedDatabases } from './unused-databases.ts'
import { withRefusalSinks } from '../refusal-sinks.ts'
import { leftOut } from '../left-out.ts'
import { isSameRoute } from '../requests/routers.ts'

const API_FILE = /(?:openapi|swagger|api-docs)[^/]*\.(?:ya?ml|json)$/i

/**
 * Drafts a config from the project's files, without running anything.
 * @param first the first draft, which may have further `programs`
 */
export function surmiseCommand(start: CommandStart, given: GivenInput, first = start.first()): Learned {
  return completed(start, surmise(first, withProjectRoutes(start, given), guessesOf(start)))
}

/**
 * Runs and corrects the draft.
 * @param first the first draft, which may have further `programs`
 */
export async function learnCommand(start: CommandStart, learning: Learning, first = start.first()): Promise<Learned> {
  const given = withProjectRoutes(start, learning.given)
  const hints = quantityHintsOf(start.found.project, start.files)
  const ofPort = start.canIsolate ? [fixedPortLearner(draft => start.mainOf(draft))] : []
  const learners = { starting: [new PrerequisitesLearner(), ...ofPort, start], guesses: guessesOf(start), hints }
  const tried = withoutUnusedDatabases(await learn(first, learners, { ...learning, given }))
  const learned = await withRefusalSinks(tried, learning.run)
  // Routes from the project's OpenAPI file are not the user's samples, so their failures are not reported.
  if (given !== learning.given) return completed(start, { ...learned, failedSamples: [] })
  const unsent = projectRoutes(start).filter(one => !given.routes.some(other => isSameRoute(one, other)))
  const why = `gets no requests. Pass --request ${unsent[0]?.plans[0]!.from}`
  const names = unsent.map(({ method, path }) => `${method} ${path}`)
  return completed(start, { ...learned, assumes: [...learned.assumes, ...leftOut(names, why)] })
}

/** A program that reads no topic, and has no input from the user, gets the requests of its OpenAPI file. */
function withProjectRoutes(start: CommandStart, given: GivenInput): GivenInput {
  const hasInput = start.found.isConsumer || given.routes.length + given.records.length > 0
  return hasInput ? given : { ...given, routes: projectRoutes(start) }
}

function projectRoutes({ found: { project, folder } }: CommandStart): readonly GivenRoute[] {
  const [file] = filesIn(project, folder, API_FILE)
  return (file && openApiRoutes(project.text(file) ?? '', file)) || []
}

function guessesOf({ found, surroundings }: CommandStart): RecordGuesses {
  const shapes = new RecordShapes(found, surroundings.properties)
  const origins = new WeakMap<Shape, RecordGuess>()
  const planOf = (guess: RecordGuess, others: readonly RecordGuess[] = []): RecordPlan => {
    const { from, shape, fields } = guess
    origins.set(shape, guess)
    const untried = others.flatMap(other => (isOtherKind(shape, other.shape) ? { shape: other.shape, rows: [] } : []))
    return { from, kinds: [{ shape, rows: [] }], schema: fields['schema'], ...(untried.length > 0 && { untried }) }
  }
  return {
    plansFor: topic => shapes.guessesFor(topic).map((guess, _, all) => planOf(guess, all)),
    correct({ kinds }, output) {
      const before = origins.get(kinds[0]!.shape)
      const better = before && shapes.correct(before, output)
      return better && planOf(better)
    },
  }
}

/** Returns whether two shapes differ in exactly one constant, such as the type of the event. */
function isOtherKind(shape: Shape, other: Shape): boolean {
  const differing = [...other].filter(([path, field]) => !isSame(shape.get(path), field))
  const [[path = '', field] = []] = differing
  return shape.size === other.size && differing.length === 1 && isBelow(path, 'value') && field?.is === 'constant'
}

function completed({ found }: CommandStart, learned: Learned): Learned {
  const { process: survey, topics } = learned.observed ?? {}
  const { sinks = [], writes = [], instances } = survey ?? {}
  // `sinks` also lists topics that the service reads back, which are results only if the draft says so.
  const results = [
    ...sinks.filter(sink => parseSink(sink).kind !== 'topic'),
    ...writes.map(topic => sinkName('topic', topic)),
    ...Object.keys(learned.draft.sinks ?? {}),
  ]
  const { draft: tried } = learned
  const draft: Draft = {
    ...tried,
    writes: [...new Set([...tried.writes, ...writes])],
    fields: { ...tried.fields, ...(instances === 1 && sinks.length > 0 && { instances: '1' }) },
  }
  const evidence = {
    project: found.project,
    files: found.files,
    results: learned.hasSideEffects ? results : [],
    reads: tried.writes.filter(topic => topics?.reads.has(topic) ?? true),
    refusalSinks: learned.refusalSinks,
    observed: learned.observed,
    known: [...sinks, ...[...(topics?.lookedUp ?? [])].map(topic => sinkName('topic', topic))],
  }
  return { ...learned, draft: withSinks(draft, evidence) }
}
