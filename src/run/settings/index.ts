/**
 * run/settings: every setting, declared once with its name, kind, default and help.
 *
 * The file of a declaration says who reads it: the `store`, the `control-plane`, the `backups` or a
 * `node`. The tables of the commands (`server`, `up`, `machine`, `object-serve`) are made of those.
 * Flags, variables, the config file, the docs' table and what a child process gets all come from
 * the tables, so no other file lists a setting. A released name never goes away.
 */
export type {
  GivenSettingTexts,
  SettingDeclaration,
  ParsedSettings,
  SettingsTable,
} from '../../base/settings/setting.ts'
