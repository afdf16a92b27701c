import { relative } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { printable } from '../base/index.ts'
import type { UpMemberView } from '../local/up/up-member-status-poller.ts'
import type { UpKubernetesView, UpDisplay } from '../local/up/display.ts'
import type { SmokeReport } from '../local/up/smoke-test.ts'
import { tableLines } from '../base/terminal/table.ts'
import { styled } from './printer.ts'

/** The width of a terminal that reports none. */
const COLUMNS = 80

/**
 * Shows the cluster's status. A terminal is redrawn in place; other outputs get one line for each
 * change of leader or state. In quiet mode only the exits of members are reported, on stderr.
 */
export class UpCommandStatusDisplay implements UpDisplay {
  readonly #command: string
  readonly #dir: string
  readonly #quiet: boolean
  readonly #down = new Set<string>()
  #drawn = 0
  #last = ''

  constructor(command: string, dir: string, quiet: boolean) {
    this.#command = command
    this.#dir = printable(dir)
    this.#quiet = quiet
  }

  get isLive(): boolean {
    return !this.#quiet && process.stdout.isTTY
  }

  ready(record: object): void {
    if (this.#quiet) console.log(JSON.stringify(record))
  }

  show(
    views: readonly UpMemberView[],
    report: SmokeReport,
    objects: UpKubernetesView | undefined,
    count: number,
    consoleText: string | undefined,
  ): void {
    if (this.#quiet) this.#reportExits(views)
    else if (this.isLive) {
      const lines = objects === undefined ? [] : objectLines(objects, count)
      const web = consoleText === undefined ? [] : [`web   ${consoleText}`]
      this.#draw([clusterPicture(views, report, this.#dir), ...lines, ...web].join('\n'))
    } else this.#print(views, report, objects, consoleText)
  }

  /** Writes a line to stderr. On a terminal it stays above the status. */
  warn(text: string): void {
    if (this.#drawn > 0) process.stdout.write(this.#eraser())
    this.#drawn = 0
    console.error(`${this.#command}: ${printable(text)}`)
  }

  stopping(): void {
    if (!this.#quiet) console.log('stopping ...')
  }

  stopped(): void {
    if (!this.#quiet) console.log(`stopped; data and logs are kept in ${this.#dir}`)
  }

  #eraser(): string {
    return this.#drawn > 0 ? `\u001b[${this.#drawn}A\u001b[0J` : ''
  }

  #draw(picture: string): void {
    process.stdout.write(`${this.#eraser()}${picture}\n`)
    this.#drawn = linesOnScreen(picture, process.stdout.columns || COLUMNS)
  }

  /** Reports each exit once. */
  #reportExits(views: readonly UpMemberView[]): void {
    for (const { name, state } of views) {
      if (state !== 'down') this.#down.delete(name)
      else if (!this.#down.has(name)) {
        this.#down.add(name)
        const again = `keelson cluster start ${name} --data-dir ${this.#dir}`
        console.error(
          `${this.#command}: ${name} has exited (log: ${this.#dir}/${name}.log); ` +
            `restart it with ${again}`,
        )
      }
    }
  }

  #print(
    views: readonly UpMemberView[],
    report: SmokeReport,
    objects: UpKubernetesView | undefined,
    consoleText: string | undefined,
  ): void {
    const summary = views
      .map(({ name, leads, state }) => `${name}${leads ? ' (leader)' : ''}: ${state}`)
      .concat(objects?.nodes.views().map(({ name, state }) => `${name}: ${state}`) ?? [])
      .join(', ')
    if (summary === this.#last) return
    if (this.#last === '') {
      for (const { name, client, metrics } of views) {
        const urls = `clients at ${client}, health and metrics at ${metrics}`
        console.log(printable(`${name} serves ${urls}`))
      }
      for (const line of report.lines) console.log(printable(line))
      if (objects !== undefined) {
        console.log(`objects: kubectl --kubeconfig ${printable(objects.kubeconfig)} get all -A`)
        console.log(`nodes: ${nodesText(objects)}`)
        console.log(`images: ${registryText(objects)}`)
      }
      if (consoleText !== undefined) console.log(`console: ${consoleText}`)
      console.log(`data and logs are in ${this.#dir}; Ctrl-C stops the cluster`)
    }
    this.#last = summary
    console.log(summary)
  }
}

/** The status screen for a terminal. */
export function clusterPicture(
  views: readonly UpMemberView[],
  report: SmokeReport,
  dir: string,
): string {
  const head = ['member', 'role', 'term', 'revision', 'index', 'clients', 'health and metrics']
  const rows = views.map((view) => {
    const up = view.state === 'serves'
    const role = up
      ? view.leads
        ? styled('green', 'leader')
        : 'follower'
      : styled('red', view.state)
    const number = (value: number): string => (up ? String(value) : '-')
    return [
      view.name,
      role,
      number(view.term),
      number(view.revision),
      number(view.index),
      shortUrl(view.client),
      shortUrl(view.metrics),
    ]
  })
  const endpoints = views.map(({ client }) => shortUrl(client)).join(',')
  return [
    ...tableLines([head.map((name) => styled('bold', name)), ...rows]),
    ...report.lines.map((line) => `${styled('green', 'done')}  ${printable(line)}`),
    `try   E=${endpoints}`,
    `      etcdctl --endpoints $E get --prefix ''`,
    `data  ${printable(dir)}, with the logs; Ctrl-C stops the cluster`,
  ].join('\n')
}

/** The lines about the Kubernetes API. */
function objectLines(objects: UpKubernetesView, count: number): readonly string[] {
  const { kubeconfig } = objects
  return [
    `kube  ${count === 0 ? 'no objects yet' : `${count} objects`}; ` +
      'every member serves the Kubernetes API',
    `      kubectl --kubeconfig ${printable(relative('.', kubeconfig))} get all -A`,
    `nodes ${nodesText(objects)}`,
    `image ${registryText(objects)}`,
  ]
}

function registryText({ registry }: UpKubernetesView): string {
  return `push to the registry at ${registry.address}, or run keelson image load FILE`
}

function nodesText({ plan: { names, runtime }, nodes }: UpKubernetesView): string {
  const states = nodes
    .views()
    .map(({ name, state }) => `${name} ${styled(state === 'ready' ? 'green' : 'red', state)}`)
  if (states.length > 0) return `${states.join(', ')}; containerd runs the pods`
  if (names.length === 0) return 'none; pods stay pending'
  const which = names.length === 1 ? names[0] : `${names[0]} to ${names.at(-1)}`
  if (runtime === 'containerd') return `${which}, started on first use; containerd runs the pods`
  return `${which}; pods are simulated: no container runs, nothing executes`
}

function shortUrl(url: string): string {
  return printable(url.replace('http://', ''))
}

/** The number of terminal lines that the text takes, including wrapped lines. */
export function linesOnScreen(picture: string, columns: number): number {
  return picture
    .split('\n')
    .map((line) => Math.max(1, Math.ceil(stripVTControlCharacters(line).length / columns)))
    .reduce((sum, lines) => sum + lines, 0)
}
