<script lang="ts">
  // Asks how long a machine is to pause. `pause` gets null for a pause without an end.
  const { name, pause }: { name: string; pause: (seconds: number | null) => void } = $props();
  const id = $props.id();
  let dialog = $state<HTMLDialogElement>();

  const kHour_s = 3600;
  const kLengths = [['1 hour', kHour_s], ['4 hours', 4 * kHour_s], ['24 hours', 24 * kHour_s], ['Until I resume it', null]] as const;

  export function ask() {
    dialog?.showModal();
  }
  function choose(seconds: number | null) {
    dialog?.close();
    pause(seconds);
  }
</script>

<dialog bind:this={dialog} aria-labelledby={id}>
  <div class="stack">
    <h2 {id}>Pause {name}</h2>
    <p class="second">The model stops and its memory is free within seconds. Other machines take over the work, and this one keeps its reputation.</p>
    <div class="lengths">{#each kLengths as [text, seconds] (text)}<button onclick={() => { choose(seconds); }}>{text}</button>{/each}</div>
    <p><button onclick={() => dialog?.close()}>Cancel</button></p>
  </div>
</dialog>

<style>
  .lengths { display: grid; grid-template-columns: 1fr 1fr; gap: 0.5rem }
  .lengths button { justify-content: center }
</style>
