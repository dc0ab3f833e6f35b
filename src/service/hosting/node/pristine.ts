/**
 * Takes a snapshot of the built-in constructors and prototypes before the first service runs, and restores it after
 * each trial. Services add methods such as `BigInt.prototype.toJSON`, which later trials must not see.
 */
import { EventEmitter } from 'node:events'
import * as http from 'node:http'
import * as stream from 'node:stream'

/** Maps the keywords of each kind of function to its constructor. */
export const FUNCTION_KINDS: Readonly<Record<string, Function>> = {
  function: Function,
  'async function': async function () {}.constructor,
  'function*': function* () {}.constructor,
  'async function*': async function* () {}.constructor,
}

const HTTP = [http.IncomingMessage, http.OutgoingMessage, http.ServerResponse, http.ClientRequest]
const isClass = (one: unknown): one is Function => typeof one === 'function' && one.prototype !== undefined
const OF_LANGUAGE = [Array, ArrayBuffer, BigInt, Boolean, DataView, Date, Error, Map, Number, Object, Promise]
const ALSO_OF_LANGUAGE = [RegExp, Set, String, Symbol, Uint8Array, WeakMap, WeakSet, ...Object.values(FUNCTION_KINDS)]
const OF_NODE = [Buffer, EventEmitter, URL, URLSearchParams, ...Object.values(stream).filter(isClass), ...HTTP]
const CONSTRUCTORS: readonly Function[] = [...OF_LANGUAGE, ...ALSO_OF_LANGUAGE, ...OF_NODE]
const OBJECTS: readonly object[] = [
  JSON,
  Reflect,
  ...CONSTRUCTORS,
  ...CONSTRUCTORS.map(({ prototype }) => prototype as object),
]

type Properties = ReadonlyMap<PropertyKey, PropertyDescriptor>

const propertiesOf = (target: object): Properties =>
  new Map(Reflect.ownKeys(target).map(key => [key, Reflect.getOwnPropertyDescriptor(target, key)!]))

export class Pristine {
  private readonly known: readonly (readonly [object, Properties])[] = OBJECTS.map(one => [one, propertiesOf(one)])

  /** Undoes all changes. This takes about a tenth of a millisecond when there are none. */
  restore(): void {
    for (const [target, properties] of this.known) {
      for (const key of Reflect.ownKeys(target)) if (!properties.has(key)) Reflect.deleteProperty(target, key)
      for (const [key, before] of properties) {
        const { value, get, set } = Reflect.getOwnPropertyDescriptor(target, key) ?? {}
        if (!Object.is(value, before.value) || get !== before.get || set !== before.set)
          Reflect.defineProperty(target, key, before)
      }
    }
  }
}
