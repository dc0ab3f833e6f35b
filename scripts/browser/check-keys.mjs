/** Checks that the page takes the keys that it lists. */
import assert from 'node:assert/strict'
import { onceBuilt } from './break-page.mjs'
import { BOTH } from './check-moving.mjs'

/** `=` is the key of `+` without Shift. */
const UNLISTED = ['=']

const KEYS = ['←', '→', 'Shift ←', 'Shift →', 'Space', '+', '−', 'F', '/', '?']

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
  const unlisted = new Set(taken.filter(key => !KEYS.includes(key) && !UNLISTED.includes(key)))
  assert.deepEqual([...unlisted], [], 'the page takes no other key')
  assert.deepEqual(
    KEYS.filter(key => !taken.includes(key)),
    [],
    'the page takes every key',
  )
  const listed = await page.evaluate(() => {
    window.controls.look()
    return [...window.controls.seen].filter(name => name.startsWith('key '))
  })
  assert.deepEqual(
    listed.sort(),
    KEYS.flatMap(key => (key === '?' ? [] : [`key ${key}`])).sort(),
    'the list of the page has every key',
  )
}

export const KEY_LIST = {
  name: 'the list of keys',
  run: checkKeyList,
  kinds: BOTH,
  broken: onceBuilt(`addEventListener('keydown', event => event.key === 'x' && event.preventDefault())`),
}
