#include "eval/answers/reading.h"
