// The files of a Job: a POSIX shell script that calls Helm, and what it reads. Pure.
import { quote, shellLine } from '../../../base/index.ts'
import type { HelmInstallInput } from './input.ts'
import { releaseOf } from './release.ts'
import type { HelmChartSpec, HelmFailurePolicy, HelmChart } from './resources.ts'

/** Where a Job's pod has its files. */
export const INPUT_DIR = '/input'
/** The file that the pod runs. */
export const SCRIPT_FILE = 'run.sh'
/** The file of a chart that is not downloaded. */
export const ARCHIVE_FILE = 'chart.tgz'

/** The exit status of an attempt that does nothing, because the failure policy is `abort`. */
export const ABORTED = 3

/** Files by name. */
export type HelmJobFiles = Readonly<Record<string, Buffer>>

/** Helm prints a chart's notes, which may hold passwords, so only its errors go to the log. */
const START = `set -eu
exec >/dev/null
# The program has this name in klipper-helm images before 2025.
if command -v helm_v3; then helm() { helm_v3 "$@"; }; fi`

const UNINSTALL = 'helm uninstall "$name" --wait --timeout "$timeout"'

/**
 * A pod that was killed has left its revision pending, which blocks every upgrade. If no revision
 * was ever deployed, `first` runs.
 */
function recovery(first: string): string {
  return `if [ -n "$pending" ]; then
  if helm history "$name" | grep -Eq '[[:space:]](deployed|superseded)[[:space:]]'; then
    helm rollback "$name" --no-hooks --timeout "$timeout"
  else
    ${first}
  fi
fi
if [ -n "$uninstalling" ]; then ${UNINSTALL}; fi`
}

/** Ends the pending revision without deleting anything. If this fails, the revision has failed. */
const FINISH = `helm rollback "$name" "$(helm history "$name" --max 1 | grep -Eo '^[0-9]+')" \\
      --no-hooks --timeout "$timeout" || :`

const ON_FAILURE: Readonly<Record<HelmFailurePolicy, string>> = {
  abort: `if [ -n "$failed$pending$uninstalling" ]; then
  echo "Error: the last revision of the release has failed, and the failurePolicy is abort;" \\
    "repair the release with helm rollback or helm uninstall" >&2
  exit ${ABORTED}
fi`,
  retry: recovery(FINISH),
  reinstall: `${recovery(UNINSTALL)}
if [ -n "$failed" ]; then
  # A chart that cannot be rendered must not cost the release that is there.
  helm template "$name" "$chart" --validate --is-upgrade "$@"
  ${UNINSTALL}
fi`,
}

/** The files that install or upgrade a release. They lack an archive from the folder of charts. */
export function installFiles(chart: HelmChart, input: HelmInstallInput): HelmJobFiles {
  const { spec, source, credentials } = input
  const values = Object.fromEntries(input.values.map((file, at) => [`values-${at}.yaml`, file]))
  const valueFlags = [
    ...Object.keys(values).map((file) => `--values=${INPUT_DIR}/${file}`),
    ...Object.entries(spec.set ?? {}).map(([key, value]) => setFlag(key, value)),
  ]
  const upgrade = [
    'helm upgrade --install "$name" "$chart" --timeout "$timeout" "$@"',
    ...(spec.createNamespace ? ['--create-namespace'] : []),
    ...(spec.takeOwnership ? ['--take-ownership'] : []),
    // Without it, Helm keeps the old values if there are no new ones.
    '--reset-values',
  ]
  const script = [
    ...startOf(chart),
    ...downloadLines(input),
    ...['failed', 'pending', 'uninstalling'].map(
      (state) => `${state}=$(helm list --short --filter "$pattern" --${state})`,
    ),
    `set -- ${quote(...valueFlags)}`,
    // k3s reinstalls by default, which deletes the chart's claims.
    ON_FAILURE[spec.failurePolicy ?? 'retry'],
    ...applyLines(spec),
    upgrade.join(' '),
    'printf %s "${note-}" >/dev/termination-log',
  ]
  return {
    ...values,
    ...credentials,
    ...(source.type === 'content' && { [ARCHIVE_FILE]: source.archive }),
    [SCRIPT_FILE]: Buffer.from(script.join('\n')),
  }
}

/** The files that uninstall a release. */
export function uninstallFiles(chart: HelmChart): HelmJobFiles {
  return { [SCRIPT_FILE]: Buffer.from([...startOf(chart), UNINSTALL].join('\n')) }
}

function startOf(chart: HelmChart): readonly string[] {
  const { namespace, name } = releaseOf(chart)
  const { driver = 'secret', timeout } = chart.spec ?? {}
  return [
    START,
    `export HELM_NAMESPACE=${quote(namespace)} HELM_DRIVER=${quote(driver)}`,
    `name=${quote(name)}`,
    `pattern=${quote(`^${name.replaceAll('.', '\\.')}$`)}`,
    `timeout=${quote(timeout || '5m')}`,
  ]
}

/** They set `chart` to the path of the archive. */
function downloadLines({ spec, source, credentials }: HelmInstallInput): readonly string[] {
  if (source.type === 'content' || source.type === 'file') {
    return [`chart=${INPUT_DIR}/${ARCHIVE_FILE}`]
  }
  const fileFlag = (flag: string, file: string): readonly string[] =>
    file in credentials ? [`--${flag}=${INPUT_DIR}/${file}`] : []
  const tls = [
    ...fileFlag('ca-file', 'ca.pem'),
    ...fileFlag('cert-file', 'tls.crt'),
    ...fileFlag('key-file', 'tls.key'),
    ...(spec.insecureSkipTLSVerify ? ['--insecure-skip-tls-verify'] : []),
  ]
  const pull = [
    'helm',
    'pull',
    '--destination=/tmp/chart',
    ...tls,
    ...fileFlag('registry-config', 'registry.json'),
    ...(spec.version && source.type !== 'url' ? [`--version=${spec.version}`] : []),
    ...(spec.plainHTTP && source.type === 'oci' ? ['--plain-http'] : []),
    '--',
    source.type === 'repo' ? `source/${source.name}` : source.url,
  ]
  const lines = [
    'rm -rf /tmp/chart',
    'mkdir /tmp/chart',
    shellLine(pull),
    'chart=$(echo /tmp/chart/*)',
  ]
  if (source.type !== 'repo') return lines
  const passing = spec.authPassCredentials ? ['--pass-credentials'] : []
  const add = shellLine(['helm', 'repo', 'add', '--force-update', ...tls, ...passing])
  // All users of the node can see the arguments of a process.
  const login = `--username "$(cat ${INPUT_DIR}/username)" --password-stdin <${INPUT_DIR}/password`
  return [`${add} source ${quote(source.url)} ${'password' in credentials ? login : ''}`, ...lines]
}

/** Only Helm 4 applies on the server, and it refuses to force conflicts otherwise. */
function applyLines({ serverSide = 'auto', forceConflicts }: HelmChartSpec): readonly string[] {
  if (serverSide === 'auto' && !forceConflicts) return []
  const force = 'set -- "$@" --force-conflicts'
  const isClientSide = `helm get metadata "$name" -o json 2>&1 | grep -v '"ssa"' | grep -q '"revision"'`
  const forcing = { true: [force], auto: [`${isClientSide} || ${force}`], false: [] }
  return [
    'if helm upgrade --help | grep -q -e --server-side; then',
    `set -- "$@" --server-side=${serverSide}`,
    ...(forceConflicts ? forcing[serverSide] : []),
    'else',
    "note='serverSide and forceConflicts have no effect, because the image has Helm 3'",
    'fi',
  ]
}

/** A value stays text, unless it is a number, a boolean or null. A comma does not end it. */
function setFlag(key: string, value: string | number): string {
  if (typeof value !== 'string' || /^(true|false|null)$/i.test(value))
    return `--set=${key}=${value}`
  return `--set-string=${key}=${value.replace(/\\.|,/gs, (one) => (one === ',' ? '\\,' : one))}`
}
