// The systemd unit of a machine. Pure.
import { basename } from 'node:path'
import { RUNTIME_DIR } from './shutdown.ts'
import { SERVER_ENV } from '../../os/program/program-path.ts'
import { STOP_COMMAND } from './machine.ts'

/** The name that `systemctl` and `journalctl` take. */
export const UNIT = 'keelson.service'
export const UNIT_FILE = `/etc/systemd/system/${UNIT}`
/** The operator's variables for the service, such as S3 credentials. */
export const ENVIRONMENT_FILE = '/etc/keelson/environment'

const MARK = '# Written by keelson --install, which replaces it.'

/** Settings for the scope in which systemd keeps each container. */
export const SCOPES_FILE = '/etc/systemd/system/cri-containerd-.scope.d/keelson.conf'
export const SCOPES_TEXT = `${MARK}
[Unit]
# A shutdown would otherwise signal all containers before that unit's ExecStop.
Before=${UNIT}

[Scope]
# The OOM killer ends all processes of a container together. runc before 1.6 tells only the kernel,
# so a daemon-reload would turn that off.
OOMPolicy=kill
`

/**
 * The unit that runs a command line, which starts with Node and the program's script. `path` is the
 * PATH on which it finds containerd. Without the disks of `dirs`, `init` would make a new cluster.
 */
export function unitText(
  command: readonly string[],
  path: string,
  dirs: readonly string[],
): string {
  return `${MARK} Use "systemctl edit keelson" for changes.

[Unit]
Description=Keelson, a Kubernetes machine
Wants=network-online.target
After=network-online.target dbus.service containerd.service
# A shutdown must stop the pods before the services that hold their volumes or the node's address.
After=remote-fs-pre.target nfs-server.service iscsid.service open-iscsi.service tailscaled.service
RequiresMountsFor=${dirs.map(quoted).join(' ')}
StartLimitIntervalSec=0

[Service]
Type=exec
Environment=${quoted(`PATH=${path}`)}
Environment=MALLOC_ARENA_MAX=${SERVER_ENV.MALLOC_ARENA_MAX}
EnvironmentFile=-${ENVIRONMENT_FILE}
ExecStart=${commandLine(command)}
# Ends the pods, but only when the machine shuts down.
ExecStop=-${commandLine([...command.slice(0, 2), STOP_COMMAND])}
TimeoutStopSec=120
RuntimeDirectory=${basename(RUNTIME_DIR)}
RuntimeDirectoryMode=0700
Restart=always
RestartSec=2
# Pods keep running while the service restarts.
KillMode=process
Delegate=yes
OOMPolicy=continue
# systemd-oomd ignores OOM scores, and would kill the shims of all pods with this service.
ManagedOOMPreference=omit
# Containers inherit these limits.
LimitNOFILE=1048576
LimitNPROC=infinity
TasksMax=infinity
# A core dump would hold keys, tokens and data. A container may raise its own limit.
LimitCORE=0:infinity

[Install]
WantedBy=multi-user.target
`
}

/** Whether `unitText` made this text. An operator's own unit is never replaced or removed. */
export function isOwnUnit(text: string): boolean {
  return text.startsWith(MARK)
}

/** The PATH of a unit of `unitText`. Empty for any other text. */
export function pathOf(text: string): string {
  const [, word] = /^Environment=("PATH=.*")$/m.exec(text) ?? []
  if (word === undefined || !isOwnUnit(text)) return ''
  return (JSON.parse(word) as string).slice('PATH='.length).replaceAll('%%', '%')
}

function commandLine(words: readonly string[]): string {
  return words.map((word) => quoted(word).replaceAll('$', '$$$$')).join(' ')
}

/** The config file that a unit of `unitText` names. Undefined for any other text. */
export function configOf(text: string): string | undefined {
  const [, word] = /^ExecStart=.* ("--config=.*")$/m.exec(text) ?? []
  if (word === undefined || !isOwnUnit(text)) return undefined
  const flag = JSON.parse(word) as string
  return flag.slice('--config='.length).replaceAll(/([%$])\1/g, '$1')
}

/** systemd reads C's escapes in quotes, and `%` as the start of a specifier. */
function quoted(word: string): string {
  return JSON.stringify(word).replaceAll('%', '%%')
}
