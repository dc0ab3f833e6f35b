/** Web storage for a simulated service. Node's own would be shared by all instances, and would survive their crashes. */

class Storage {
  [key: string]: unknown

  get length(): number {
    return Object.keys(this).length
  }

  key(index: number): string | null {
    return Object.keys(this)[index] ?? null
  }

  getItem(key: string): string | null {
    return Object.hasOwn(this, key) ? String(this[key]) : null
  }

  setItem(key: string, value: unknown): void {
    Object.defineProperty(this, key, { value: String(value), enumerable: true, writable: true, configurable: true })
  }

  removeItem(key: string): void {
    delete this[key]
  }

  clear(): void {
    for (const key of Object.keys(this)) delete this[key]
  }
}

/** `localStorage` is undefined, as in a process that was started without `--localstorage-file`. */
export const webStorageGlobals = (): object =>
  'sessionStorage' in globalThis ? { Storage, sessionStorage: new Storage(), localStorage: undefined } : {}
