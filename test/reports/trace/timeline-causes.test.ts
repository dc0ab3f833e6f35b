/** Leads from an event back to its causes. */
import { expect, it } from 'vitest'
import { causesOf, hasName } from '../../../reports/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'

const event = (
  time: number,
  host: string,
  text: string,
  more: Partial<Pick<TimelineEvent, keyof TimelineEvent>> = {},
): TimelineEvent =>
  ({
    time,
    host,
    kind: 'note',
    weight: 1,
    text,
    label: text,
    about: ['orders-0'],
    row: 0,
    message: -1,
    source: null,
    code: 'mark',
    fields: { kind: 'mark', name: 'any' },
    incarnation: 0,
    involved: [],
    ...(more.kind === 'fault' && { code: 'fault', fields: { phase: 'start', id: 0 } }),
    ...more,
  }) as TimelineEvent
const HOSTS = ['broker-1', 'broker-2', 'controller-101']

/** Messages as [from, to, sent, arrived, fate, cause]. */
function timeline(
  events: TimelineEvent[],
  messages: number[][],
  faults: Partial<Timeline['faults'][number]>[],
): Timeline {
  const column = (position: number): number[] => messages.map(message => message[position]!)
  return {
    hosts: HOSTS.map(name => ({ name, process: [] })),
    faults,
    partitions: {},
    events,
    messages: {
      length: messages.length,
      from: column(0),
      to: column(1),
      sentAt: column(2),
      arrivedAt: column(3),
      fate: column(4),
      cause: column(5),
    },
  } as unknown as Timeline
}

it('follows messages and hosts back to the fault', () => {
  const run = timeline(
    [
      event(10, 'broker-1', 'network partition around broker-1', { kind: 'fault', about: [] }),
      event(20, 'controller-101', 'fences broker-1', { kind: 'fenced', code: 'broker-fenced', involved: ['broker-1'] }),
      event(25, 'controller-101', 'changes another topic', { about: ['mails-0'] }),
      event(30, 'controller-101', 'makes broker-2 leader of orders-0'),
      event(35, 'broker-2', 'starts to follow mails-0', { about: ['mails-0'] }),
      event(50, 'broker-2', 'leads orders-0', { message: 0 }),
    ],
    [[2, 1, 40, 50, 0, -1]],
    [{ id: 0, from: 10, to: 32, hosts: ['broker-1'], text: 'network partition around broker-1' }],
  )
  expect(causesOf(run, 5)).toEqual([
    { event: 3, message: 0 },
    { event: 1, message: -1 },
    { event: 0, message: -1 },
  ])
  expect(causesOf(run, 0)).toEqual([])
})

it('names the fault that held a message back', () => {
  const run = timeline(
    [
      event(10, 'broker-1', 'slow link', { kind: 'fault', about: [] }),
      event(12, 'broker-1', 'appends offset 0 to orders-0'),
      event(90, 'broker-2', 'appends offset 0 to orders-0', { message: 0 }),
    ],
    [[0, 1, 11, 90, 1, -1]],
    [{ id: 0, from: 10, to: 80, hosts: ['broker-1'], text: 'slow link' }],
  )
  expect(causesOf(run, 2)).toEqual([{ event: 0, message: 0 }])
})

it('explains why a broker is unfenced by its restart, and the restart by its fault', () => {
  const run = timeline(
    [
      event(10, 'broker-1', 'broker-1 restarts', { kind: 'fault', about: [] }),
      event(30, 'broker-1', 'starts again', { code: 'process-started', incarnation: 1, kind: 'started', about: [] }),
      event(50, 'controller-101', 'unfences broker-1', {
        code: 'broker-unfenced',
        involved: ['broker-1'],
        kind: 'started',
        about: [],
      }),
    ],
    [],
    [{ id: 0, from: 10, to: 30, hosts: ['broker-1'], text: 'broker-1 restarts' }],
  )
  expect(causesOf(run, 2).map(cause => cause.event)).toEqual([1, 0])
})

it('explains a fenced broker that is up again by the fault that had stopped it', () => {
  const run = timeline(
    [
      event(10, 'broker-1', 'log directory 3 of broker-1 is replaced', { kind: 'fault', about: [] }),
      event(30, 'broker-1', 'starts again', { code: 'process-started', incarnation: 1, kind: 'started', about: [] }),
      event(50, 'controller-101', 'fences broker-1: it leads no partition', {
        kind: 'fenced',
        code: 'broker-fenced',
        involved: ['broker-1'],
        about: [],
      }),
    ],
    [],
    [{ id: 0, from: 10, to: 30, hosts: ['broker-1'], text: 'log directory 3 of broker-1 is replaced' }],
  )
  expect(causesOf(run, 2).map(cause => cause.event)).toEqual([1, 0])
})

it('explains what code writes by what it got from Kafka, and not by its earlier writes', () => {
  const written = { kind: 'database', about: ['paid/17'] } as const
  const run = timeline(
    [
      event(10, 'broker-1', 'writes paid/17', written),
      event(20, 'broker-1', 'gets offset 0 of orders-0 from poll()', { kind: 'polled' }),
      event(30, 'broker-1', 'writes paid/17', written),
    ],
    [],
    [],
  )
  expect(causesOf(run, 2)).toEqual([{ event: 1, message: -1 }])
})

it('knows a name from a longer one', () => {
  expect(hasName('fences broker-1.', 'broker-1')).toBe(true)
  expect(hasName('fences broker-12 and my-broker-1', 'broker-1')).toBe(false)
})
