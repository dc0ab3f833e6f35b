/**
 * Notes which controls a page has and which of them were used: links, buttons, fields, and the keys
 * of its list. So a control that no check uses is found, also one that is added later.
 */

/** Runs in the page before its own script. Gives controls and keys names; `noteControls` comes after it. */
export function nameControls() {
  /** Numbers, names of hosts and partitions, and what else differs from row to row, are left out. */
  function wordsOf(element) {
    const text = (element.closest('label') ?? element).textContent
    if (element.closest('.host-choice label') !== null) return 'NAME'
    const words = text.replace(/[↑↓:].*/s, '').replace(/\d+/g, 'N')
    return words.trim().replace(/^[\w.]+-[\w.-]+$/, 'NAME')
  }

  function labelOf(element) {
    const { localName: tag, id, dataset, className, title, name } = element
    const address = element.getAttribute('href')
    if (element.role === 'tab') return 'TAB'
    if (tag !== 'a')
      return (
        dataset.copy ?? (id || element.getAttribute('aria-label') || title || name || className || wordsOf(element))
      )
    if (/^#(?:t|step)=/.test(address)) return address.replace(/=.*/, '=')
    if (address.startsWith('#')) return address
    return address.startsWith('https:') ? 'https:' : 'PAGE'
  }

  /** The same for all rows of a list: `a #t= in story`. */
  function nameOf(element) {
    const place = element.parentElement.closest(':is([id], [class]):not(tr, td, th, li, span, p, label, .entry, .row)')
    return `${element.localName} ${labelOf(element)} in ${place?.id || place?.classList[0] || 'page'}`
  }

  const KEYS = { ArrowLeft: '←', ArrowRight: '→', ' ': 'Space', '-': '−' }
  const keyOf = ({ key, shiftKey }) => {
    const name = KEYS[key] ?? (key.length === 1 ? key.toUpperCase() : key)
    return `key ${shiftKey && key.startsWith('Arrow') ? 'Shift ' : ''}${name}`
  }
  window.controls = { seen: new Set(), used: new Set(), left: null, nameOf, keyOf }
}

/**
 * Runs in the page before its own script.
 *
 * @param dead name of a control or key that shall do nothing: then a check must fail
 */
export function noteControls(dead) {
  const CONTROLS = 'a[href], button, input, select, textarea, summary'
  const { seen, used, nameOf, keyOf } = window.controls

  function look() {
    // Before that, the page has parts for readers without JavaScript.
    if (document.scripts.length > 0 && document.documentElement.dataset.ready === undefined) return
    for (const element of document.querySelectorAll(CONTROLS)) seen.add(nameOf(element))
    for (const { textContent } of document.querySelectorAll('dialog th')) {
      const keys = textContent.split(' ')
      const modifier = keys[0] === 'Shift' ? `${keys.shift()} ` : ''
      for (const key of keys) seen.add(`key ${modifier}${key}`)
    }
  }

  function note(event, name) {
    // The page takes a key by keeping the browser from doing what it usually does.
    if (event.type === 'keydown') setTimeout(() => event.defaultPrevented && used.add(name))
    // Puppeteer chooses from lists by events of its own.
    else if (event.isTrusted || event.target.localName === 'select') used.add(name)
  }

  function stop(event) {
    event.stopImmediatePropagation()
    event.preventDefault()
  }

  function controlOf({ target }) {
    if (!(target instanceof Element)) return null
    const control = target.closest('label')?.querySelector('input') ?? target.closest(CONTROLS)
    return control && nameOf(control)
  }

  for (const type of ['click', 'input', 'change', 'keydown'])
    addEventListener(
      type,
      event => {
        const name = type === 'keydown' ? keyOf(event) : controlOf(event)
        if (name === dead) stop(event)
        else if (name !== null) note(event, name)
      },
      true,
    )
  let isWaiting = false
  function lookSoon() {
    if (isWaiting) return
    isWaiting = true
    setTimeout(() => {
      isWaiting = false
      look()
    }, 100)
  }
  window.controls.look = look
  addEventListener('DOMContentLoaded', () => {
    new MutationObserver(lookSoon).observe(document.body, { childList: true, subtree: true })
    lookSoon()
  })
}

/** Runs in the page before its own script. Links to other pages lead nowhere, but a check can ask for their address. */
export function stayOnPage() {
  addEventListener('click', event => {
    const link = event.target instanceof Element ? event.target.closest('a[href]') : null
    if (link === null || link.getAttribute('href').startsWith('#')) return
    event.preventDefault()
    window.controls.left = link.href
  })
}
