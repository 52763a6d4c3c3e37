#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "io/hub/hub_download.h"

namespace muster::io {

constexpr size_t kMaxDownloadStreams = 4;

// Downloads one file, as download_file() does. It is called on several threads.
using FileDownload = std::function<Status(const HubFile&, const DownloadProgress&, const Fetch&)>;

// Downloads up to kMaxDownloadStreams files at once. `progress` gets the bytes of all files
// together. It and the functions of `fetch` are called by one thread at a time. The first error
// stops the other downloads and is returned.
Status download_in_parallel(const std::vector<HubFile>& files, const FileDownload& download,
                            const DownloadProgress& progress, const Fetch& fetch);

}  // namespace muster::io
