/** Handles the theme and copy buttons of the HTML report, and expands all details for printing. */

/** Matches if the system prefers dark pages. */
export const DARK = matchMedia('(prefers-color-scheme: dark)')

export function listenToPageButtons(): void {
  document.documentElement.classList.add('scripted')
  withStorage(storage => setTheme(storage.getItem(THEME_KEY)))
  document.getElementById('theme')?.addEventListener('click', changeTheme)
  for (const button of document.querySelectorAll<HTMLButtonElement>('[data-copy]')) copyOnClick(button)
  addEventListener('beforeprint', openForPrint)
}

const THEME_KEY = 'kafka-trial-theme'

/** Null stands for the theme of the system. */
function setTheme(theme: string | null): void {
  if (theme === null) delete document.documentElement.dataset['theme']
  else document.documentElement.dataset['theme'] = theme
}

function changeTheme(): void {
  const system = DARK.matches ? 'dark' : 'light'
  const theme = (document.documentElement.dataset['theme'] ?? system) === 'dark' ? 'light' : 'dark'
  setTheme(theme === system ? null : theme)
  withStorage(storage => (theme === system ? storage.removeItem(THEME_KEY) : storage.setItem(THEME_KEY, theme)))
}

function withStorage(use: (storage: Storage) => void): void {
  try {
    use(localStorage)
  } catch {
    // A sandboxed page, as some CI servers serve, has no storage. Its theme then lasts until it is reloaded.
  }
}

const COPIED_MS = 1_200

function copyOnClick(button: HTMLButtonElement): void {
  const label = button.textContent
  let timer: ReturnType<typeof setTimeout> | undefined
  button.addEventListener('click', async () => {
    const text = (document.getElementById(button.dataset['copy']!) ?? button.previousElementSibling)?.textContent ?? ''
    // Fix the width, so that the neighbouring buttons do not move while this one has a shorter label.
    button.style.minWidth = `${button.getBoundingClientRect().width}px`
    button.textContent = (await copyText(text)) ? 'Copied' : 'Not allowed'
    button.focus()
    clearTimeout(timer)
    timer = setTimeout(() => (button.textContent = label), COPIED_MS)
  })
}

async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text)
    return true
  } catch {
    // Some browsers deny the Clipboard API to local files, but `execCommand` still works there.
    const area = document.createElement('textarea')
    area.value = text
    document.body.append(area)
    area.select()
    const isCopied = document.execCommand('copy')
    area.remove()
    return isCopied
  }
}

function openForPrint(): void {
  const closed = [...document.querySelectorAll<HTMLDetailsElement>('details:not([open])')]
  for (const details of closed) details.open = true
  const close = (): void => {
    for (const details of closed) details.open = false
  }
  addEventListener('afterprint', close, { once: true })
}
