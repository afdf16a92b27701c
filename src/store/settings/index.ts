/**
 * settings: each flag of a member, declared once with its name, kind, default and help.
 *
 * Flags, variables, the config file and the docs' table all come from these tables, so no other
 * file lists a setting. `options/` turns the values into a member's TLS, listeners and limits.
 */
export type { MemberSettings } from './member-settings.ts'
