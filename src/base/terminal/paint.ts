import { isatty } from 'node:tty'
import { styleText } from 'node:util'

export type TextStyle = Parameters<typeof styleText>[0]

/** The text in this colour or style, if the caller has found that its output shows them. */
export function paint(isOn: boolean, style: TextStyle, text: string): string {
  return isOn ? styleText(style, text, { validateStream: false }) : text
}

/** Scripts read a pipe, so it gets no colours whatever the variables say. */
export function stdoutHasColors(): boolean {
  return isatty(1) && process.env['NO_COLOR'] === undefined && process.env['TERM'] !== 'dumb'
}
