#pragma once

#include <set>
#include <string>
#include <vector>

#include "wire/visibility.h"

// Events that are not for everyone are published under topics that no request can name: the usual
// topic, a line break, and the audience. The website adds these to a stream by who opens it.
namespace muster::web {

// The topics as only visitors get them, or only signed-in users.
std::vector<std::string> topics_of_audience(std::vector<std::string> topics,
                                            const wire::JobViewer& audience);

// The topics under which an event of this job is published.
std::vector<std::string> topics_to_publish(const std::vector<std::string>& topics,
                                           const pb::JobRow& job);

// The requested topics, and their private counterparts for this viewer.
std::set<std::string> topics_to_follow(const std::vector<std::string>& topics,
                                       const wire::JobViewer& viewer);

// The topics that were requested, given the result of topics_to_follow().
std::set<std::string> requested_topics(std::set<std::string> topics);

}  // namespace muster::web
