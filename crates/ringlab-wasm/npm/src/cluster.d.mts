export function settingsOf(settings: object | undefined): [names: string[], values: string[]];
