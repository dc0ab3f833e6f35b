/**
 * Brings the definition of a service to a worker thread, which cannot import it if a test has defined it. Its data is
 * copied. Its generator and its checkers are closures, so the worker calls them in the thread that has them.
 */
import type { Checker } from '../../../../checkers/contract.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { withZoneAndLocale } from '../../../../workloads/user/globals/trial-zone.ts'
import {
  CALLS_OTHER_THREAD,
  REMOTE_CHECKERS,
  REMOTE_GENERATORS,
  type RemoteChecker,
} from '../../../../workloads/user/remote.ts'
import {
  hasCheck,
  type HistoryChecker,
  needsEvents,
  type WorkloadChecker,
} from '../../../../workloads/user/scripts/history-checkers.ts'
import { findingsOnRecheck } from '../../../../workloads/user/scripts/recheck.ts'
import { wrongResultsFor } from '../../../../workloads/user/scripts/result-mistakes.ts'
import { withinCheckTime } from '../../../../workloads/user/scripts/run-check.ts'
import { outcomeOfChecker } from '../../../../workloads/user/scripts/run-checkers.ts'
import type { UserOperation } from '../../../../workloads/user/scripts/user-history.ts'
import { folderOfFile } from '../../../../workloads/user/scripts/user-place.ts'
import { isPlainObject } from '../../../base/kinds.ts'
import { isDate, isRegExp } from '../../../base/runtime/built-ins.ts'
import { isArbitrary, type Shrinkable } from '../../../base/shrinkable.ts'
import type { InputOperation } from '../../../config/input.ts'
import type { History } from '../../../history/operation.ts'
import type { ServiceOptions } from '../../definition/definition.ts'
import { DEFINED_SERVICES, serviceIn } from './define-service.ts'
import { isService } from '../../../config/workload-kind.ts'

type Group = readonly InputOperation[]

interface PortableChecker {
  readonly data: string | object
  readonly hasConcerns?: boolean
  /** Only of a checker with its own `check`. */
  readonly needsEvents?: boolean
}

/** Plain data. */
export interface PortableService {
  readonly file: string
  readonly options: Omit<ServiceOptions, 'generator' | 'checkers'>
  readonly hasGenerator: boolean
  readonly checkers: readonly PortableChecker[] | undefined
}

export interface SharedService {
  readonly portable: PortableService
  /** Serves the calls of the workers' copies one at a time, so that asynchronous checks do not overlap. */
  respond(call: ClosureCall): Promise<unknown>
}

type Closures = ReturnType<typeof closuresOf>
export type ClosureCall = readonly [name: keyof Closures, ...given: unknown[]]

/** @returns why the trials of the workload can only run in this thread, if that is so */
export function shareService(workload: Workload): SharedService | string {
  const defined = DEFINED_SERVICES.get(workload)
  if (defined === undefined) return isService(workload) ? 'it is a changed copy' : 'its clients are functions'
  const { generator, checkers, ...options } = defined.options
  const ofCheckers = checkers?.map(portableChecker)
  const why = whyNotData({ ...options, checkers: ofCheckers?.map(({ data }) => data) }, '')
  if (why !== undefined) return why
  const closures = closuresOf(workload, checkers ?? [])
  let latest: Promise<unknown> = Promise.resolve()
  return {
    portable: { file: defined.file, options, hasGenerator: generator !== undefined, checkers: ofCheckers },
    respond([name, ...given]) {
      const response = latest.then(() =>
        withZoneAndLocale(workload, async () => Reflect.apply(closures[name], undefined, given)),
      )
      latest = response.catch(() => {})
      return response
    },
  }
}

function portableChecker(checker: WorkloadChecker): PortableChecker {
  if (typeof checker === 'string') return { data: checker }
  const { concerns, ...data } = checker as HistoryChecker
  const hasConcerns = concerns !== undefined
  if (!hasCheck(checker)) return { data, hasConcerns }
  const { name, builtInModel } = checker as Partial<Checker>
  return { data: { name, builtInModel }, hasConcerns, needsEvents: needsEvents(checker) }
}

/** Names the first part that would not be the same in another thread. */
function whyNotData(value: unknown, path: string): string | undefined {
  if (typeof value === 'function' || typeof value === 'symbol') return `\`${path}\` is a ${typeof value}`
  if (typeof value !== 'object' || value === null || isRegExp(value) || isDate(value)) return undefined
  if (isArbitrary(value)) return `\`${path}\` is an arbitrary`
  const isList = Array.isArray(value)
  if (!isList && !isPlainObject(value)) return `\`${path}\` is an instance of a class`
  for (const [name, part] of Object.entries(value)) {
    const why = whyNotData(part, isList ? `${path}[${name}]` : path === '' ? name : `${path}.${name}`)
    if (why !== undefined) return why
  }
  return undefined
}

/** No call leaves any state behind, so the order in which the workers call changes no result. */
function closuresOf(workload: Workload, checkers: readonly WorkloadChecker[]) {
  const generated = workload.kind === 'module' ? workload.generated : undefined
  const checkerAt = (index: number): HistoryChecker => checkers[index] as HistoryChecker
  return {
    generate: generated?.generate as NonNullable<typeof generated>['generate'],
    added: (client: string, id: number, seed: number) => generated!.added(client, id, seed),
    /** @param path the index of the candidate at each step of shrinking */
    candidate: (group: Group, path: readonly number[]): Group | undefined =>
      path.reduce<Shrinkable<Group> | undefined>(candidateAt, generated!.regenerate(group))?.value,
    concerns: (index: number, invocation: UserOperation) =>
      limited(() => Boolean(checkerAt(index).concerns!(invocation))),
    wrongResults: (index: number, operations: History) => limited(() => wrongResultsFor(checkerAt(index), operations)),
    check: (index: number, operations: History, subject: string) =>
      outcomeOfChecker(checkerAt(index), operations, subject),
    recheck: (index: number, operations: History) => limited(() => findingsOnRecheck(checkerAt(index), operations)),
  }
}

const limited = <T>(run: () => T): Promise<T> => withinCheckTime(async () => run())

function candidateAt(parent: Shrinkable<Group> | undefined, index: number): Shrinkable<Group> | undefined {
  let left = index
  for (const candidate of parent?.shrink() ?? []) if (left-- === 0) return candidate
  return undefined
}

type Caller = <Name extends keyof Closures>(
  name: Name,
  ...given: Parameters<Closures[Name]>
) => Awaited<ReturnType<Closures[Name]>>

/** @param send blocks until `respond` of the shared service has returned */
export function copyOfService(portable: PortableService, send: (call: ClosureCall) => unknown): Workload {
  const call = ((...given: ClosureCall) => send(given)) as Caller
  const { file, options, hasGenerator, checkers } = portable
  const whole = {
    ...options,
    ...(hasGenerator && { generator: remoteGenerator(call) }),
    ...(checkers && { checkers: checkers.map((one, index) => remoteChecker(one, index, call)) }),
  }
  return serviceIn(folderOfFile(file), whole, file)
}

function unreachable(): never {
  throw new Error('this function belongs to another thread')
}

function remoteGenerator(call: Caller): () => never {
  const shrinkable = (group: Group, path: readonly number[], value: Group): Shrinkable<Group> => ({
    value,
    *shrink() {
      for (let index = 0; ; index++) {
        const smaller = call('candidate', group, [...path, index])
        if (smaller === undefined) return
        yield shrinkable(group, [...path, index], smaller)
      }
    },
  })
  const generator = (): never => unreachable()
  REMOTE_GENERATORS.set(generator, {
    generate: (operations, seed) => call('generate', operations, seed),
    regenerate: group => shrinkable(group, [], call('candidate', group, [])!),
    added: (client, id, seed) => call('added', client, id, seed),
  })
  return generator
}

function remoteChecker(portable: PortableChecker, index: number, call: Caller): WorkloadChecker {
  const { data, hasConcerns, needsEvents: withEvents } = portable
  if (typeof data === 'string') return data
  const concerns = (invocation: UserOperation): boolean => call('concerns', index, invocation)
  const checker = { ...data, ...(hasConcerns && { concerns }) } as WorkloadChecker & object
  if (hasConcerns === true || withEvents !== undefined) CALLS_OTHER_THREAD.add(checker)
  if (withEvents === undefined) return checker
  REMOTE_CHECKERS.set(Object.assign(checker, { check: unreachable }), {
    needsEvents: withEvents,
    wrongResults: operations => call('wrongResults', index, operations),
    check: (operations, subject) => call('check', index, operations, subject),
    recheck: operations => call('recheck', index, operations),
  } satisfies RemoteChecker)
  return checker
}
