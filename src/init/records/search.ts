/**
 * Searches, for `trial init`, for a record shape (shape.ts) that makes a service do its work on one topic. Each
 * experiment sends one record. Demands, such as validation errors, are met at once. Ideas, such as another case of a
 * `switch`, are kept if the record gets further. The best shape is then shortened, and must work twice in a row.
 */
import { masked } from '../../base/secrets/secrets.ts'
import { guess, isIdentity, meeting, merged, otherForms } from './demands.ts'
import type { Hints } from './hints.ts'
import {
  type Experiment,
  hasEffect,
  isRejected,
  needsNoRow,
  type Outcome,
  rankOf,
  regularPlaces,
  WORKING_RANK,
  writesWithoutId,
} from './outcome.ts'
import {
  ABSENT,
  carriesId,
  type Change,
  changed,
  constant,
  fieldsOf,
  ID,
  isBelow,
  isLeaf,
  isSame,
  leafValue,
  nameOf,
  type Path,
  pathOf,
  type Shape,
  text,
  without,
} from './shape.ts'
import { isOfRecord } from './record-plan.ts'
import { seededRows } from './rows.ts'
import { outcomeShows, plainTexts, PROBE_HEADER, spareFields } from './spare-fields.ts'
import type { Idea } from './watcher.ts'

export interface Tried {
  readonly shape: Shape
  readonly outcome: Outcome
}

export interface Found extends Tried {
  readonly hasEffect: boolean
  readonly experiments: number
  /** Whether the service rejected the first record of the search (see `isRejected`). */
  readonly wasRejected?: boolean
  /** Other kinds of event that have side effects. */
  readonly others?: readonly Shape[]
}

export interface SearchOptions {
  readonly topic: string
  readonly hints: Hints
  /** The shape that a schema prescribes. The search adds no field to its value and removes none. */
  readonly fixed?: Shape | undefined
  /** Whether `fixed` is the user's sample. The search then only adds a key, headers, rows and responses. */
  readonly isGiven?: boolean
  /** Whether to look for other kinds of event too. */
  readonly wantsKinds?: boolean
  /** Further changes that are worth a try, such as the headers of a request. */
  readonly ideas?: readonly (readonly Change[])[]
}

type Experiments<T> = Generator<Experiment, T, Outcome>

const MAX_EXPERIMENTS = 220
/** The limit on further experiments once a record has had a side effect. */
const MAX_IMPROVEMENTS = 45
const MAX_REPAIRS = 60
const MAX_DEPTH = 9
const MAX_KINDS = 12
const EXPERIMENTS_FOR_KIND = 15
const LATE_WORK_MS = 35_000
const MAX_PATIENT_EXPERIMENTS = 12
/** A shape with a seeded row must run this much more code to be better. */
const ROW_COST = 6
const WARNING_COST = 4
const OBJECTION_COST = 8
const START: readonly Change[] = [
  ['key', text(`key-${ID}`)],
  [PROBE_HEADER, text(`probe-${ID}`)],
]

export class Search {
  private readonly options: SearchOptions
  private readonly tried = new Set<string>()
  /** Fields that the service's code has asked for, or a validator or a database has demanded. */
  private readonly wanted = new Set<Path>()
  /** Fields whose type or content is known. */
  private readonly settled = new Set<Path>()
  /** Maps each field to the strings with which the service has compared it. */
  private readonly compared = new Map<Path, Set<string>>()
  /** The fields that the service's code has compared, and not only a validator or a database constraint. */
  private readonly branches = new Set<Path>()
  private experiments = 0
  private limit = MAX_EXPERIMENTS
  private patienceMs = 0
  private first: Outcome | undefined = undefined
  /** The best shape so far. */
  best: Tried | undefined = undefined

  constructor(options: SearchOptions) {
    this.options = options
  }

  *run(): Experiments<Found> {
    const { fixed = new Map(), isGiven, wantsKinds } = this.options
    const start = changed(fixed, isGiven ? START.filter(([path]) => !fixed.has(path)) : START)
    let best = yield* this.improved(
      yield* this.repaired(this.options.fixed ? start : changed(start, [[pathOf('value', 'id'), text(`id-${ID}`)]])),
    )
    if (!this.works(best) && !best.outcome.isFatal) {
      this.patienceMs = LATE_WORK_MS
      this.limit = this.experiments + MAX_PATIENT_EXPERIMENTS
      const patient = yield* this.repaired(best.shape)
      if (this.works(patient) || patient.outcome.error !== undefined) best = patient
      this.patienceMs = patient.outcome.delayMs * 2 + 1000
    }
    const steady = this.works(best) ? yield* this.finished(yield* this.withoutSpareRows(best)) : undefined
    // The records that did not work may be in a buffer. If this one flushes them, the probe starts the search again.
    if (steady === undefined && this.works(best)) yield { shape: best.shape, patienceMs: LATE_WORK_MS }
    const { shape, outcome } = steady ?? best
    const keepsRows = writesWithoutId(outcome) || (isGiven === true && this.works(best))
    const unneeded = keepsRows ? ['key'] : ['key', 'rows', 'responses']
    const shown = without(shape, steady === undefined ? [PROBE_HEADER, ...unneeded] : [PROBE_HEADER])
    const others = steady !== undefined && wantsKinds ? yield* this.otherKinds(steady) : []
    return {
      others: others.map(other => without(other.shape, [PROBE_HEADER])),
      shape: carriesId(shown) ? shown : changed(shown, START.slice(0, 1)),
      outcome,
      hasEffect: steady !== undefined,
      experiments: this.experiments,
      wasRejected: isRejected(this.options.topic, this.first),
    }
  }

  private *attempt(shape: Shape): Experiments<Tried> {
    this.experiments++
    this.tried.add(keyOf([...shape]))
    const outcome = yield { shape, patienceMs: this.patienceMs }
    for (const path of outcome.reads) this.wanted.add(path)
    for (const { path, type, options = [] } of outcome.demands) if (type || options.length > 0) this.settled.add(path)
    for (const { path, field, options = [] } of [...outcome.ideas, ...(outcome.demands as readonly Idea[])])
      for (const word of field?.is === 'constant' ? [field.value] : options)
        if (typeof word === 'string') this.compared.set(path, (this.compared.get(path) ?? new Set<string>()).add(word))
    for (const { path } of outcome.ideas) this.branches.add(path)
    this.best ??= { shape, outcome }
    this.first ??= outcome
    return { shape, outcome }
  }

  /** Changes the shape until no demand is left. Returns the best shape on the way, and the latest in a tie. */
  private *repaired(first: Shape, kept: readonly Change[] = []): Experiments<Tried> {
    const made = new Set(kept.map(keyOf))
    let latest = yield* this.attempt(first)
    let best = latest
    for (let step = 0; step < MAX_REPAIRS && this.experiments < this.limit; step++) {
      const repairs = this.repairsOf(latest, made)
      if (repairs.length === 0) break
      for (const repair of repairs) made.add(keyOf(repair))
      latest = yield* this.attempt(changed(latest.shape, repairs))
      if (!this.works(best) || this.rank(latest) >= this.rank(best)) best = latest
    }
    return best
  }

  private repairsOf({ shape, outcome }: Tried, made: ReadonlySet<string>): readonly Change[] {
    const { hints } = this.options
    const isNew = (change: Change): boolean =>
      !made.has(keyOf(change)) && !isSame(shape.get(change[0]), change[1]) && this.mayChange(change)
    const demanded = merged(outcome.demands).flatMap(demand => {
      const changes = meeting(demand, shape.get(demand.path), hints).map((field): Change => [demand.path, field])
      const isMet = changes.some(([path, field]) => isSame(shape.get(path), field)) && changes.length < 5
      return isMet ? [] : changes.filter(isNew).slice(0, 1)
    })
    const missing = [...outcome.reads]
      .filter(path => !shape.has(path) && !demanded.some(([other]) => other === path || isBelow(path, other)))
      .map((path): Change => [path, guess(path, hints)])
    const repairs = [...missing.filter(isNew), ...demanded, ...outcome.neededRows.filter(isNew)]
    // A list needs an item, or the code for its items does not run. An object needs a field, or the watcher cannot
    // recognise its copies.
    const next = changed(shape, repairs)
    const fillings = [...next].flatMap(([path, { is }]): readonly Change[] => {
      if ([...next.keys()].some(other => isBelow(other, path))) return []
      if (is === 'list') return [[pathOf(path, 0), guess(pathOf(path, 0), hints)]]
      return path.startsWith('value') && (is === 'object' || is === 'json')
        ? [[pathOf(path, 'id'), text(`${path === 'value' ? 'id' : nameOf(path)}-${ID}`)]]
        : []
    })
    return [...repairs, ...fillings.filter(isNew)]
  }

  private mayChange([path, field]: Change): boolean {
    // A handler may compare a field with a secret, which must not get into the config.
    const written = String(leafValue(field, 1))
    if (masked(written) !== written) return false
    const before = this.options.fixed?.get(path)
    if (this.options.isGiven && (before !== undefined || path.startsWith('value'))) return false
    if (this.options.fixed === undefined || !path.startsWith('value')) return path.split('\t').length < MAX_DEPTH
    return before !== undefined && isLeaf(field) && typeof leafValue(field, 1) === typeof leafValue(before, 1)
  }

  /** Follows every idea that reaches new code, since an improvement often takes more than one change. */
  private *improved(first: Tried): Experiments<Tried> {
    let best = (this.best = first)
    const covered = new Set(first.outcome.coverage)
    const open = [{ from: first, chosen: [] as readonly Path[], ideas: [...this.ideasOf(first)] }]
    const guessed = new Set<Tried>()
    while (this.experiments < this.limit) {
      if (this.works(best)) this.limit = Math.min(this.limit, this.experiments + MAX_IMPROVEMENTS)
      if (open.length === 0 && !guessed.has(best) && !(this.works(best) && best.outcome.error === undefined)) {
        guessed.add(best)
        open.push({ from: best, chosen: [], ideas: [...this.guessesOf(best)] })
      }
      if (open.length === 0) break
      const { from, chosen, ideas } = open.at(-1)!
      const idea = ideas.shift()
      if (idea === undefined) open.pop()
      if (idea === undefined || chosen.includes(idea[0]![0]) || !idea.every(one => this.mayChange(one))) continue
      const shape = changed(from.shape, idea)
      if (this.tried.has(keyOf([...shape]))) continue
      const other = yield* this.repaired(shape, idea)
      const isNew = [...other.outcome.coverage].some(place => !covered.has(place))
      for (const place of other.outcome.coverage) covered.add(place)
      // An expected value gets a bonus, because the warning about an unexpected value also adds coverage.
      const isExpected =
        this.works(other) &&
        idea[0]![1].is === 'constant' &&
        best.shape.get(idea[0]![0])?.is === 'text' &&
        !isIdentity(idea[0]![0])
      const isBetter = this.score(other) + (isExpected ? WARNING_COST : 0) > this.score(best)
      if (isBetter) best = this.best = other
      if (isNew && idea[0]![1].is === 'constant') this.settled.add(idea[0]![0])
      if (isBetter || (isNew && (!this.works(best) || other.outcome.error === undefined)))
        open.push({ from: other, chosen: [...chosen, idea[0]![0]], ideas: [...this.ideasOf(other)] })
    }
    return best
  }

  /** Yields the changes that the service's behaviour suggests, the most promising first. */
  private *ideasOf(tried: Tried): Iterable<readonly Change[]> {
    const { shape, outcome } = tried
    const { hints, ideas = [] } = this.options
    yield* outcome.missedRows.filter(row => row.length > 0)
    if (outcome.error === undefined) yield* ideas
    if (!this.works(tried)) yield* outcome.otherRows.filter(row => row.length > 0)
    // The latest comparison is the one that has stopped the record.
    for (const path of new Set([...outcome.objections, ...outcome.ideas.map(idea => idea.path).toReversed()])) {
      for (const { field, ...demand } of outcome.ideas.filter(idea => idea.path === path))
        for (const one of field === undefined ? meeting(demand, shape.get(path), hints).slice(0, 2) : [field])
          yield [[path, one]]
      if (outcome.objections.includes(path)) for (const one of otherForms(path, hints)) yield [[path, one]]
    }
    const fields = [...shape].filter(([path]) => outcome.reads.has(path) || isBelow(path, 'rows')).toReversed()
    for (const [path, field] of fields)
      if (field.is === 'constant' && typeof field.value === 'boolean') yield [[path, constant(!field.value)]]
    if (this.works(tried)) return
    for (const [path] of fields.filter(([one]) => !isBelow(one, 'rows')).slice(0, 2)) yield [[path, ABSENT]]
  }

  /** Yields blind changes, for when nothing says what is wrong with the record. */
  private *guessesOf({ shape, outcome }: Tried): Iterable<readonly Change[]> {
    if (!outcome.isParsed || outcome.reads.size === 0) yield [['value', text(ID)]]
    const read = [...outcome.reads].filter(path => shape.has(path) && !isBelow(path, 'rows')).toReversed()
    // A record may have nothing but numbers to carry the id.
    for (const [path, field] of shape)
      if (!isBelow(path, 'rows') && field.is === 'constant' && typeof field.value === 'number')
        yield [[path, { is: 'id' }]]
    for (const path of read) yield [[path, ABSENT]]
    const paths = read.length > 0 ? read : [...shape.keys()].filter(path => isBelow(path, 'value'))
    const leaves = paths
      .filter(path => fieldsOf(shape, path).length === 0 && !this.settled.has(path) && shape.get(path) !== ABSENT)
      .map(path => ({ path, forms: otherForms(path, this.options.hints) }))
    for (let index = 0; leaves.some(({ forms }) => index < forms.length); index++)
      for (const { path, forms } of leaves) if (index < forms.length) yield [[path, forms[index]!]]
  }

  private *withoutSpareRows(first: Tried): Experiments<Tried> {
    let best = first
    for (const { table, path } of seededRows(first.shape, undefined).toReversed()) {
      const other = yield* this.attempt(without(best.shape, [path]))
      if (needsNoRow(this.options.topic, table, best.outcome, other.outcome)) best = other
    }
    return best
  }

  /** Shortens the shape. Returns undefined if no variant of it works for consecutive records. */
  private *finished(best: Tried): Experiments<Tried | undefined> {
    const isAsGood = (other: Tried): boolean =>
      this.rank(other) >= this.rank(best) && other.outcome.coverage.size >= best.outcome.coverage.size * 0.9
    let short = best
    for (const path of spareFields(best, this.wanted, this.options.fixed !== undefined)) {
      // Without a part of the user's sample, such as the header with its reply topic, a service asks for wrong topics.
      if (this.options.isGiven && this.options.fixed?.has(path)) continue
      if (!short.shape.has(path) || !carriesId(without(short.shape, [path, PROBE_HEADER]))) continue
      const other = yield* this.attempt(without(short.shape, [path]))
      if (isAsGood(other)) short = other
    }
    const everyUnique = [...best.shape].flatMap(([path, field]) =>
      field.is === 'constant' && (outcomeShows(best, field) || this.wanted.has(path)) && isBelow(path, 'value')
        ? [[path, meeting({ path, isUnique: true }, field, this.options.hints)[0]!] as const]
        : [],
    )
    const unread = [...best.shape].filter(
      ([path, field]) =>
        path.endsWith('\tid') && isBelow(path, 'value') && !this.wanted.has(path) && !outcomeShows(best, field),
    )
    const own = this.options.fixed
      ? best.shape
      : without(
          best.shape,
          unread.map(([path]) => path),
        )
    const variants = [
      changed(short.shape, this.options.isGiven ? [] : plainTexts(short)),
      short.shape,
      best.shape,
      ...(best.shape.has('responses') ? [without(own, ['responses'])] : []),
      ...everyUnique.slice(0, 12).map(change => changed(own, [change])),
    ]
    let some: Tried | undefined
    for (const shape of variants) {
      const [steady, places] = yield* this.repeated(shape)
      if (steady === undefined || !carriesId(without(shape, [PROBE_HEADER]))) continue
      // A service may decide at random, so that its records reach different sinks.
      if (places >= regularPlaces(this.options.topic, best.outcome).length) return steady
      some ??= steady
      if (shape === best.shape) break
    }
    return some
  }

  /** Finds other kinds of event by trying each string with which the service compares a field. */
  private *otherKinds(main: Tried): Experiments<readonly Tried[]> {
    const kinds: Tried[] = []
    const covered = new Set(main.outcome.coverage)
    const isClean = (one: Tried): boolean => this.rank(one) >= WORKING_RANK && one.outcome.error === undefined
    for (const [path, words] of this.compared) {
      const present = main.shape.get(path)
      if (present?.is !== 'constant' || !isOfRecord(path)) continue
      // The set grows during the loop, since each experiment may get further along a chain of comparisons.
      for (const word of words) {
        const change: Change = [path, constant(word)]
        if (word === present.value || !this.mayChange(change) || kinds.length + 1 >= MAX_KINDS) continue
        this.limit = this.experiments + EXPERIMENTS_FOR_KIND
        // The first attempt has no seeded rows, because an event that creates a row must not find it there.
        let other = yield* this.repaired(changed(without(main.shape, ['rows']), [change]), [change])
        const missed = other.outcome.missedRows.flat()
        if (main.shape.has('rows') && (!isClean(other) || missed.length > 0))
          other = yield* this.repaired(changed(main.shape, [change]), [change])
        if (!isClean(other) && missed.length > 0) other = yield* this.repaired(changed(other.shape, missed), [change])
        const isNew = [...other.outcome.coverage].some(place => !covered.has(place))
        const isOfKind = isSame(other.shape.get(path), change[1])
        const isShown = this.branches.has(path) && outcomeShows(other, change[1])
        if (!isClean(other) || !isOfKind || !(isNew || isShown)) continue
        for (const place of other.outcome.coverage) covered.add(place)
        kinds.push(other)
      }
    }
    return kinds
  }

  /** Sends two records, and checks that the second does not overwrite the first. Keyless records get one key. */
  private *repeated(shape: Shape): Experiments<readonly [Tried | undefined, number]> {
    const fed = shape.has('key') ? shape : changed(shape, [['key', constant('k1')]])
    const first = yield* this.attempt(fed)
    if (!this.works(first)) return [undefined, 0]
    const second = yield* this.attempt(fed)
    const earlier = { ...first, outcome: { ...first.outcome, sideEffects: second.outcome.earlier() } }
    if (!this.works(second) || !this.works(earlier)) return [undefined, 0]
    const counts = [earlier, second].map(({ outcome }) => regularPlaces(this.options.topic, outcome).length)
    return [{ shape, outcome: second.outcome }, Math.min(...counts)]
  }

  private works({ outcome }: Tried): boolean {
    return hasEffect(this.options.topic, outcome)
  }

  private rank({ outcome }: Tried): number {
    return rankOf(this.options.topic, outcome)
  }

  private score(tried: Tried): number {
    const { shape, outcome } = tried
    const base = this.rank(tried) * 10_000 + outcome.coverage.size - outcome.objections.length * OBJECTION_COST
    if (this.works(tried)) return base - fieldsOf(shape, 'rows').length * ROW_COST
    // Rejecting a record also adds coverage, so each omitted field that the service reads costs a point.
    return base - [...outcome.reads].filter(path => shape.get(path) === ABSENT).length
  }
}

const keyOf = (changes: Change | readonly Change[]): string => JSON.stringify(changes)
