/** Small histories, and functions that write more, for the tests of `trial check` and `trial convert`. */

export type Line = readonly [process: number, type: string, f: string, value: unknown]
export const jsonl = (...lines: readonly Line[]): string =>
  lines
    .map(([process, type, f, value], index) => `${JSON.stringify({ index, time: index, process, type, f, value })}\n`)
    .join('')
export const did = (process: number, f: string, asked: unknown, answer: unknown): Line[] => [
  [process, 'invoke', f, asked],
  [process, 'ok', f, answer],
]

export const STALE = jsonl(...did(0, 'write', 1, 1), ...did(0, 'write', 2, 2), ...did(1, 'read', null, 1))
/**
 * A history in the form of Knossos: without times and indices, as a list, with a comment and an operation that never
 * ended.
 */
export const KNOSSOS = `({:type :invoke, :f :write, :value 0, :process 0}
 {:type :ok, :f :write, :value 0, :process 0}
 ; concurrently write 4 and read something else
 {:type :invoke, :f :read, :value nil, :process 1}
 {:type :invoke, :f :cas, :value [0 4], :process 2}
 {:type :ok, :f :read, :value READ, :process 1}
 {:process :nemesis, :type :info, :f :start, :value "cut off #{n1}"})`
export const CYCLE = `{:process 0, :type :invoke, :f :txn, :value [[:append :x 1] [:append :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:append :x 2] [:append :y 2]]}
{:process 0, :type :ok, :f :txn, :value [[:append :x 1] [:append :y 1]]}
{:process 1, :type :ok, :f :txn, :value [[:append :x 2] [:append :y 2]]}
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:r :y nil]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x [1 2]] [:r :y [2 1]]]}`
