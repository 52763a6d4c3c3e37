<!-- A copy of the job records that is in progress, and records that were lost. -->
<script lang="ts">
  const { notices = [] }: { notices?: string[] | undefined } = $props();
</script>

{#each notices as notice (notice)}
  <p class="small-text">{notice.charAt(0).toUpperCase()}{notice.slice(1)}.</p>
{/each}
