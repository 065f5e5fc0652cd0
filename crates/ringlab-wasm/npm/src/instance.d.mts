export function ready(): void;
