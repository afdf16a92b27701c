// The systemd unit of a machine. Pure.

/** The name that `systemctl` and `journalctl` take. */
export const UNIT = 'keelson.service'
export const UNIT_FILE = `/etc/systemd/system/${UNIT}`

const MARK = '# Written by keelson --install, which replaces it.'

/** The unit that runs a command line. `path` is the PATH on which it finds containerd. */
export function unitText(command: readonly string[], path: string): string {
  return `${MARK} Use "systemctl edit keelson" for changes.

[Unit]
Description=Keelson, a Kubernetes machine
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=exec
Environment=${quoted(`PATH=${path}`)}
EnvironmentFile=-/etc/keelson/environment
ExecStart=${command.map((word) => quoted(word).replaceAll('$', '$$$$')).join(' ')}
Restart=always
RestartSec=2
# Pods keep running while the service restarts.
KillMode=process
Delegate=yes
OOMPolicy=continue
LimitNOFILE=1048576
TasksMax=infinity
# A core dump would hold keys, tokens and data.
LimitCORE=0

[Install]
WantedBy=multi-user.target
`
}

/** Whether `unitText` made this text. An operator's own unit is never replaced or removed. */
export function isOwnUnit(text: string): boolean {
  return text.startsWith(MARK)
}

/** systemd reads C's escapes in quotes, and `%` as the start of a specifier. */
function quoted(word: string): string {
  return JSON.stringify(word).replaceAll('%', '%%')
}
