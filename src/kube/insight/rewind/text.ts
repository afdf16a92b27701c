// Plain lines for a terminal.
import { printable } from '../../../base/index.ts'
import { tellingFields, type FieldChange } from '../../api/history/index.ts'
import { timeText } from '../../api/times.ts'
import type { ObjectHistoryEntry } from './history.ts'
import type { RewindObjectChange, RewindReport } from './report.ts'
import { fieldLines } from './field-lines.ts'
import { tableLines } from '../../../base/terminal/table.ts'

const SIGNS = { create: '+', update: '~', delete: '-' }
const TYPES = { created: 'created', deleted: 'deleted', oldest: 'the oldest version that is kept' }

/** A table of writes, with a line for each changed field. */
export function historyLines(writes: readonly ObjectHistoryEntry[]): readonly string[] {
  const rows = writes.flatMap(
    ({ revision, type, time, isTimeEstimated, manager, fields, object }) => {
      const changes = type === 'changed' ? fieldsLines(fields) : [TYPES[type]]
      const [first = 'the managers of fields', ...rest] = changes
      const when = time === undefined ? '-' : `${isTimeEstimated ? '~' : ''}${roundedUp(time)}`
      const head = [
        String(revision),
        when,
        printable(manager ?? '-'),
        ...(object ? [printable(object)] : []),
      ]
      return [[...head, first], ...rest.map((line) => [...head.map(() => ''), line])]
    },
  )
  const titles = ['REVISION', 'TIME', 'MANAGER', ...(writes[0]?.object ? ['OBJECT'] : [])]
  return tableLines([[...titles, 'CHANGE'], ...rows])
}

/** The diff of a rewind, and what it does not put back. */
export function reportLines({ target, revision, time, changes, notes }: RewindReport): string[] {
  const moment = time ? `${inSeconds(time)} (revision ${revision})` : `revision ${revision}`
  const section = (title: string, type: string): readonly string[] => {
    const texts = notes.filter((note) => note.type === type).map(({ text }) => printable(text))
    return texts.length === 0 ? [] : [title, ...texts.map((text) => `  ${text}`)]
  }
  const idle =
    notes.length === 0
      ? `${target} is already as it was at ${moment}.`
      : `No object will be changed, but ${target} may still differ from its state at ${moment}.`
  return [
    changes.length === 0 ? idle : `Rewind ${target} to ${moment}`,
    ...changes.flatMap(changeLines),
    ...section('Data that cannot come back', 'lost'),
    ...section('Not rewound', 'left'),
  ]
}

function changeLines({
  action,
  object,
  fields,
  error,
  remark,
}: RewindObjectChange): readonly string[] {
  const remarks = [error && `will be refused: ${error}`, remark].flatMap((text) => text || [])
  const details = [...fieldsLines(fields), ...remarks.map(printable)]
  const why = action === 'delete' ? ' did not exist then, and is deleted' : ''
  return [
    `  ${SIGNS[action]} ${printable(object)}${why}`,
    ...details.map((line) => `      ${line}`),
  ]
}

function fieldsLines(fields: readonly FieldChange[]): readonly string[] {
  return tellingFields(fields).flatMap(fieldLines)
}

/** As `--to`, a time that is cut short would mean the moment before its write. */
function roundedUp(time: string): string {
  return timeText(Math.ceil(Date.parse(time) / 1000) * 1000)
}

function inSeconds(time: string): string {
  return time.replace(/\.\d+Z$/, 'Z')
}
