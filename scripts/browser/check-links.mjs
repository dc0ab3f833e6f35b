/** Checks that hold for every kind of page: links lead where they say, and what is folded unfolds. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { shownTime } from '../../dist/reports/page/shown-time.js'
import { eventually, openTab } from './open-page.mjs'

/** Folded parts that no other folded part contains, so that each can be clicked. */
const FOLDED = 'details:not(details details) > summary'

/** Runs a check on the page, and on each panel while its tab is open. It gets the selector of its part. */
async function inEachPart(page, check) {
  const ids = await page.$$eval('.panel', panels => panels.map(({ id }) => id))
  await check(':not(.panel *)')
  for (const id of ids) {
    await openTab(page, id)
    await check(`:is(#${id} *)`)
  }
}

async function checkFolded({ page }) {
  if ((await page.$(FOLDED)) === null) return 'skipped'
  return inEachPart(page, part => unfold(page, FOLDED + part))
}

async function unfold(page, selector) {
  for (const summary of await page.$$(selector)) {
    const look = () =>
      summary.evaluate(element => {
        const content = element.nextElementSibling
        return { text: element.textContent, isOpen: content.checkVisibility({ contentVisibilityAuto: true }) }
      })
    const before = await look()
    await summary.click()
    assert.equal((await look()).isOpen, !before.isOpen, `a click on "${before.text}" opens or closes it`)
    await summary.click()
    assert.equal((await look()).isOpen, before.isOpen, `another click on "${before.text}"`)
  }
}

/** Follows one link of each list, and each link that stands alone. */
async function checkLinks(subject) {
  const { page } = subject
  if ((await page.$('#later')) !== null) {
    await openTab(page, 'events')
    await page.click('#later')
  }
  await page.evaluate(() => {
    for (const details of document.querySelectorAll('details')) details.open = true
  })
  await inEachPart(page, part => followLinks(subject, `a[href]${part}`))
  // "Why" has links only for a step that follows from others, as the last one does.
  await page.$$eval('aside a.step[href^="#step="]', steps => steps.at(-1)?.click())
  await openTab(page, 'step')
  await followLinks(subject, '.causes a')
}

async function followLinks({ page, file, kind }, selector) {
  const names = await page.$$eval(selector, links => [
    ...new Set(links.filter(link => link.checkVisibility()).map(link => window.controls.nameOf(link))),
  ])
  for (const name of names) {
    const link = await page.evaluateHandle(
      (wanted, all) =>
        [...document.querySelectorAll(all)].find(
          one => one.checkVisibility() && window.controls.nameOf(one) === wanted,
        ),
      name,
      selector,
    )
    // A link of a step goes away when an earlier link has selected another step.
    if (link.asElement() === null) continue
    const address = await link.evaluate(element => element.getAttribute('href'))
    if (address.startsWith('#t=')) await followMoment(page, link, { address, name, kind })
    else if (address.startsWith('#step=')) await followStep(page, link, address)
    else if (address.startsWith('#')) await followSection(page, link, address)
    else {
      await link.click()
      const left = await page.evaluate(() => window.controls.left)
      const isThere = left?.startsWith('file:') ? existsSync(fileURLToPath(left)) : /^https:\/\/\S+\.\S+/.test(left)
      assert.ok(isThere, `${name} leads to a page: ${left} from ${file}`)
    }
  }
}

async function followMoment(page, link, { address, name, kind }) {
  // From another moment.
  await page.$eval('.slider input', slider => {
    slider.value = slider.value === slider.min ? slider.max : slider.min
    slider.dispatchEvent(new Event('input', { bubbles: true }))
  })
  // The other moment may move the link, and a click aims at where the link was.
  await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done))))
  const time = Number(/\d+/.exec(address)[0])
  await link.click()
  const isAt = text => document.querySelector('.count').textContent === text
  const text = kind === 'history' ? `#${time}` : shownTime(time)
  await eventually(page, isAt, `${name} leads to its moment, ${text}`, text)
}

async function followStep(page, link, address) {
  await link.click()
  const isSelected = hash => document.querySelector('.story [aria-current]')?.hash === hash
  await eventually(page, isSelected, `${address} selects that step`, address)
}

async function followSection(page, link, address) {
  await page.evaluate(() => scrollTo(0, 0))
  await link.click()
  const isSeen = id => {
    const { top } = document.querySelector(id).getBoundingClientRect()
    const isAtEnd = innerHeight + scrollY >= document.documentElement.scrollHeight - 2
    return location.hash === id && top >= 0 && top < (isAtEnd ? innerHeight : 120)
  }
  await eventually(page, isSeen, `${address} shows that section`, address)
}

export const ALL = ['run', 'history', 'campaign']

export const LINKS = [
  {
    name: 'every link',
    run: checkLinks,
    broken: `addEventListener('click', event => event.preventDefault(), true)`,
    kinds: ALL,
  },
  {
    name: 'folded parts',
    run: checkFolded,
    broken: `addEventListener('click', event => event.preventDefault(), true)`,
    kinds: ALL,
  },
]
