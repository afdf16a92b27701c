// This module is loaded on first use, with xterm.js.
import { effect } from '@preact/signals'
import { FitAddon } from '@xterm/addon-fit'
import { Terminal } from '@xterm/xterm'
import { failureOf } from '../../connection/failure.ts'
import { open } from '../../connection/socket.ts'
import { theme, themeColor } from '../../shell/theme.ts'

const SCROLLBACK_LINES = 5000
/** A paste is sent in pieces, because the server limits the size of a message. */
const INPUT_PIECE = /.{1,16384}/gsu

/** Runs a pod's `exec` in a terminal inside `parent`. `signal` ends it and removes the terminal. */
export function runTerminal(
  parent: HTMLElement,
  path: string,
  signal: AbortSignal,
): Promise<string> {
  const terminal = createTerminal(parent, signal)
  let outcome = 'The shell has ended.'
  const call = open(
    'kube.exec',
    { path },
    (item) => {
      if ('text' in item) terminal.write(item.text)
      else if (item.exitCode !== 0) outcome = `The shell has ended: ${item.message}`
    },
    signal,
  )
  const sendSize = (): void => call.send({ columns: terminal.cols, rows: terminal.rows })
  sendSize()
  terminal.onResize(sendSize)
  terminal.onData((typed) => {
    for (const text of typed.match(INPUT_PIECE) ?? []) call.send({ text })
  })
  terminal.focus()
  return call.ended.then(
    () => outcome,
    (error: unknown) => failureOf(error).message,
  )
}

function createTerminal(parent: HTMLElement, signal: AbortSignal): Terminal {
  const terminal = new Terminal({
    fontFamily: getComputedStyle(parent).fontFamily,
    fontSize: 13,
    scrollback: SCROLLBACK_LINES,
    minimumContrastRatio: 4.5,
    // A container could otherwise print links to any address.
    linkHandler: { activate: () => {} },
  })
  const fitter = new FitAddon()
  terminal.loadAddon(fitter)
  // The shell needs Tab and Escape, so the browser keeps only Shift+Tab to move the focus.
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(key === 'Tab' && shiftKey))
  const stopColouring = effect(() => {
    const foreground = themeColor('text')
    const selectionBackground = theme.value === 'dark' ? '#ffffff40' : '#00000030'
    const background = themeColor('surface')
    terminal.options.theme = { foreground, background, cursor: foreground, selectionBackground }
  })
  terminal.open(parent)
  const fit = (): void => {
    // A terminal behind another tab has no size, and keeps its last one.
    if (parent.clientHeight > 0) fitter.fit()
  }
  fit()
  const resizes = new ResizeObserver(fit)
  resizes.observe(parent)
  signal.addEventListener('abort', () => {
    resizes.disconnect()
    stopColouring()
    terminal.dispose()
  })
  return terminal
}
