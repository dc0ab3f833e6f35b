/**
 * Holds what one trial provides to its services: the input records, the seeded rows, the schema registry, and the
 * responses of other hosts. It also decodes records and finds the ids in side effects, since it knows the schemas.
 */
import { TrialError } from '../../../base/trial-error.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { type Decoded, fingerprintOf } from '../../../kafka/protocol/records/record-text.ts'
import { encodeRecord, type PayloadOf, type ReadRecord } from '../../../../workloads/clients/records.ts'
import type { ResolvedService } from '../resolved-service.ts'
import { portOf, registryAddresses } from '../../hosting/registry/addresses.ts'
import { registryResponse } from '../../hosting/registry/rest-api.ts'
import type { SchemaStore } from '../../hosting/registry/schema-store.ts'
import type { Part, TopicSchemas } from '../../hosting/registry/topic-schemas.ts'
import { withGeneratedIds } from '../../hosting/requests/generated-ids.ts'
import type { OutsideAnswer, OutsideCall } from '../../hosting/runtime.ts'
import { FIRST_ID, type SideEffect, withEncodedIds } from '../../side-effects.ts'
import { isText, possibleIds, shownBytes, textOfBytes } from './encoded-ids.ts'
import { serializedNumber } from './serialized-numbers.ts'
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import { Responses } from './responses.ts'
import { withoutDecoySinks } from './seeded-rows.ts'
import { type Seeds, seedsOf, type StepOrigin } from './seeds.ts'
import type { RecordParts } from '../../../../workloads/user/input/record-parts.ts'
import { storedPartsIn } from '../../../../workloads/user/input/store-input.ts'
import { withBrokenValues } from './broken-records.ts'
import { payloadOf } from './fed-records.ts'
import type { StoredStep } from '../input/definition.ts'
import { storedInputOf } from '../../../config/input.ts'
import { hasOldDates } from './old-dates.ts'
import { seedsOfSamples } from '../input/sample-steps.ts'
import { stepOrigins } from '../input/step-origins.ts'
import type { RunIds } from '../../hosting/secrets/run-ids.ts'
import type { ServiceState } from '../../hosting/service-state.ts'

export class TrialFeeds {
  readonly seeds: Seeds | undefined
  /** The generated parts of records and requests, by operation id. An entity's step is completed when it is sent. */
  readonly input: Map<number, RecordParts>
  readonly payload: PayloadOf
  /** The ids of steps with `checked: false`. */
  readonly uncheckedSteps: ReadonlySet<number>
  /** The ids of the records that `recordSize` has made large. */
  readonly largeSteps = new Set<number>()
  /** By the id of each step with a name: its entity and that name. */
  readonly stepKinds = new Map<number, string>()
  readonly origins: ReadonlyMap<number, StepOrigin>
  private readonly ids: ReadonlySet<number>
  readonly schemas: TopicSchemas
  private readonly store: SchemaStore
  private readonly responses: Responses
  /** True for a service with several programs. */
  private readonly isSystem: boolean
  private readonly isRegistry: (host: string, port: number) => boolean
  /** The first error of the definition that arose inside a service's code. It is kept, so that code cannot catch it. */
  private failure: TrialError | undefined = undefined

  static of(
    definition: ResolvedService,
    schemas: TopicSchemas,
    plan: readonly PlanOperation[],
    runState: ServiceState,
  ) {
    return (runState.feeds ??= new TrialFeeds(definition, schemas, plan, runState.runIds))
  }

  private constructor(definition: ResolvedService, schemas: TopicSchemas, plan: readonly PlanOperation[], ids: RunIds) {
    ids.add(() => JSON.stringify(plan))
    this.seeds = seedsOf(definition, plan, seedsOfSamples(definition, plan))
    this.origins = stepOrigins(definition, plan)
    const sent = plan.flatMap(({ f, id }) => (f === 'send' || f === 'request' ? [FIRST_ID + id] : []))
    this.ids = new Set([...sent, ...(this.seeds?.decoys ?? [])])
    for (const id of this.ids) ids.addSent(id)
    this.input = storedPartsIn(plan)
    const aged = hasOldDates(definition) ? plan.filter(operation => operation.f === 'send') : []
    const agesMs = new Map(aged.map(({ id, ageMs }) => [id, ageMs]))
    this.payload = withBrokenValues(notingIds(payloadOf(definition.feeds, schemas, this.input, agesMs), ids), plan)
    const unchecked = [...this.input].filter(([, step]) => (step as StoredStep).checked === false)
    this.uncheckedSteps = new Set(unchecked.map(([id]) => FIRST_ID + id))
    for (const operation of plan) {
      const entity = storedInputOf(operation)?.entity
      const step = this.input.get(operation.id) as StoredStep | undefined
      if (step?.isLarge) this.largeSteps.add(FIRST_ID + operation.id)
      if (entity && step?.name !== undefined) this.stepKinds.set(FIRST_ID + operation.id, `${entity.name} ${step.name}`)
    }
    this.schemas = schemas
    this.isSystem = definition.services !== undefined
    this.store = schemas.initial.copy()
    this.responses = new Responses(definition.responses)
    this.isRegistry = registryAddresses(definition)
  }

  /** Whether the registry or `responses` serves this address, even if it is on the service's machine. */
  serves(host: string, port: number): boolean {
    return this.isRegistry(host, port) || this.responses.namesAddress(host, port)
  }

  /** Responds to an HTTP call of a service. A call to the schema registry (`isOfRegistry`) is no side effect. */
  respond(call: OutsideCall): { readonly response: OutsideAnswer | undefined; readonly isOfRegistry: boolean } {
    if (call.status !== undefined) return { response: { status: call.status }, isOfRegistry: false }
    let response: OutsideAnswer | undefined = undefined
    let isOfRegistry: boolean = false
    if (URL.canParse(call.url))
      this.guarded(() => {
        const url = new URL(call.url)
        response = this.responses.to(call, url)
        isOfRegistry = response === undefined && this.isRegistry(url.hostname, portOf(url))
        if (isOfRegistry) response = registryResponse(this.store, call.method, url, call.body)
      })
    return { response, isOfRegistry }
  }

  /** Keeps a TrialError for `throwFailure`. */
  guarded(work: () => void): void {
    try {
      work()
    } catch (error) {
      if (!(error instanceof TrialError)) throw error
      this.failure ??= error
    }
  }

  throwFailure(): void {
    if (this.failure !== undefined) throw this.failure
  }

  /** Key and value as JSON, or as the strings that they are; undefined where no schema is known. */
  decoded({ topic = '', key, value }: ReadRecord): readonly (string | undefined)[] {
    return [key ? this.decode(topic, 'key', key) : undefined, value ? this.decode(topic, 'value', value) : undefined]
  }

  private decode(topic: string, part: Part, bytes: Uint8Array): string | undefined {
    const found = this.schemas.decode(this.store, topic, part, bytes)
    return found && (typeof found.data === 'string' ? found.data : toJson(found.data, textOfBytes))
  }

  /** Key and value for the drained log, where a schema decodes them. */
  logged(record: ReadRecord): { key?: string; value?: string } {
    const [key, value] = this.decoded(record)
    return { ...(key === undefined ? {} : { key }), ...(value === undefined ? {} : { value }) }
  }

  /**
   * Returns a decoder that also adds each decoded text to the trace, so that reports can show it in the brokers' logs.
   */
  decoderOf(env: Env, topic: string): Decoded {
    return (bytes, part) => {
      const number = serializedNumber(bytes)
      const hidesId =
        number !== undefined && possibleIds(bytes, id => this.ids.has(id) && String(id) !== number).length > 0
      const text = this.decode(topic, part, bytes) ?? (hidesId ? undefined : number) ?? this.shownBytes(bytes)
      if (isText(bytes) && text === decodeUtf8(bytes)) return undefined
      env.observe({ kind: 'record-decoded', fingerprint: fingerprintOf(bytes), text })
      return text
    }
  }

  /** Notes in the trace what the records of these sends hold. */
  observeSends(env: Env, operations: readonly PlanOperation[]): void {
    for (const operation of operations) {
      if (operation.f !== 'send') continue
      const record = encodeRecord(operation, this.payload)
      const decoded = this.decoderOf(env, operation.topic)
      for (const part of ['key', 'value'] as const) if (record[part] !== null) decoded(record[part], part)
    }
  }

  shownBytes(bytes: Uint8Array): string {
    return shownBytes(bytes, id => this.ids.has(id))
  }

  /** Adds the ids that are encoded, or that only a generated key refers to, to the text of each side effect. */
  withAllIds(traces: readonly SideEffect[], runState: ServiceState): readonly SideEffect[] {
    const requests = new Set([...runState.sentRequests.values()].map(({ id }) => id))
    return withGeneratedIds(withEncodedIds(traces, this.ids), requests, this.isSystem)
  }

  /** Called when all side effects are known. */
  conclude(runState: ServiceState): void {
    const traces = this.withAllIds(runState.sideEffects, runState)
    runState.sideEffects = [...(this.seeds === undefined ? traces : withoutDecoySinks(traces, this.seeds.decoys))]
  }
}

/** The functions and samples of a feed make parts of its records that the plan does not have. */
function notingIds(payload: PayloadOf, ids: RunIds): PayloadOf {
  const noting: PayloadOf = (...record) => {
    const value = payload(...record)
    ids.addSent(FIRST_ID + record[0])
    ids.add(value)
    return value
  }
  noting.envelope = (...record) => {
    const envelope = payload.envelope!(...record)
    ids.add(envelope.key, ...envelope.headers.map(({ value }) => value))
    return envelope
  }
  return noting
}
