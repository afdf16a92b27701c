// Apart from the table of settings, since most commands need only these.

/** The default of `--data-dir`. */
export const MACHINE_DIR = '/var/lib/keelson/machine'

/** The default of `--config`. */
export const CONFIG_FILE = '/etc/keelson/config.yaml'
