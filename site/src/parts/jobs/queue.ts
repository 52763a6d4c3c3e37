// A waiting run's place, in the words of the command line.
export function place_words(place: number): string {
  return `${place === 1 ? 'next' : `number ${String(place)}`} in the queue`;
}
