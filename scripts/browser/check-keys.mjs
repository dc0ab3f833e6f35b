/** Checks that the page takes the keys that it lists, and that the manual lists the same. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { onceBuilt } from './break-page.mjs'
import { BOTH } from './check-moving.mjs'

const MANUAL = new URL('../../docs/guides/investigating.md', import.meta.url)
/** `=` is the key of `+` without Shift. */
const UNLISTED = ['=']

/** The keys in the table of the manual, such as `←` and `Shift ←`. */
function keysOfManual() {
  const [table] = /\| key \|[^]*?\n\n/.exec(readFileSync(MANUAL, 'utf8'))
  return table.split('\n').flatMap(row => {
    const keys = [...(row.split('|')[1] ?? '').matchAll(/`(.+?)`/g)].map(([, key]) => key.replace('-', '−'))
    return keys[0] === 'Shift' ? keys.slice(1).map(key => `Shift ${key}`) : keys
  })
}

async function checkKeyList({ page }) {
  const taken = await page.evaluate(() => {
    const { keyOf } = window.controls
    const characters = Array.from({ length: 95 }, (_, code) => String.fromCharCode(32 + code))
    const others = ['Enter', 'Home', 'End', 'PageUp', 'PageDown', 'ArrowUp', 'ArrowDown', 'ArrowLeft', 'ArrowRight']
    return (
      [...characters, ...others]
        .flatMap(key => [false, true].map(shiftKey => ({ key, shiftKey })))
        // Once is enough to open the list.
        .filter(({ key, shiftKey }) => key !== '?' || shiftKey)
        .filter(key => {
          const event = new KeyboardEvent('keydown', { ...key, bubbles: true, cancelable: true })
          return !document.body.dispatchEvent(event)
        })
        .map(key => keyOf(key).slice('key '.length))
    )
  })
  const wanted = keysOfManual()
  const unlisted = new Set(taken.filter(key => !wanted.includes(key) && !UNLISTED.includes(key)))
  assert.deepEqual([...unlisted], [], 'the manual lists every key that the page takes')
  assert.deepEqual(
    wanted.filter(key => !taken.includes(key)),
    [],
    'the page takes every key of the manual',
  )
  const listed = await page.evaluate(() => {
    window.controls.look()
    return [...window.controls.seen].filter(name => name.startsWith('key '))
  })
  assert.deepEqual(
    listed.sort(),
    wanted.flatMap(key => (key === '?' ? [] : [`key ${key}`])).sort(),
    'the list of the page has the keys of the manual',
  )
}

export const KEY_LIST = {
  name: 'the list of keys',
  run: checkKeyList,
  kinds: BOTH,
  broken: onceBuilt(`addEventListener('keydown', event => event.key === 'x' && event.preventDefault())`),
}
